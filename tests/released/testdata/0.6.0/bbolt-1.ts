import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { BoltDatabase, BoltFile, BoltWriter, checkPages } from "@quorate/bbolt";

const directory = mkdtempSync(`${tmpdir()}/bolt-`);
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

const written = BoltFile.create(`${directory}/fruit.db`);
const writer = new BoltWriter(written);
writer.beginBucket("colours");
writer.put(text("apple"), text("red"));
writer.put(text("pear"), text("green"));
writer.endBucket();
writer.finish();
written.sync();
written.close();

const file = BoltFile.open(`${directory}/fruit.db`);
for (const { key } of new BoltDatabase(file).bucket("colours")?.entries(text("b")) ?? []) {
  console.log(new TextDecoder().decode(key));
}
console.log("entries", checkPages(file).entries);
file.close();
rmSync(directory, { recursive: true });
