// pnpm bench undo [--objects 1000,100000]
//
// Deletes a namespace of 100 objects, and times `log`, `diff` and `restore` on the archive: with `--namespace`, and with one of
// its five prefixes for comparison. The archive has a base with that many objects of 2 kB, and then a tenth as many updates.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { createClient, prefix } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess, until } from "@quorate/tests-harness";
import { shown } from "../table.mjs";

const { values } = parseArgs({ options: { objects: { type: "string", default: "1000,100000" } } });
const program = join(import.meta.dirname, "../../bin/quoratectl");
const resources = ["configmaps", "deployments", "pods", "secrets", "services/specs"];
const keyOf = (n: number): string => `/registry/${resources[n % 5]}/team-${Math.floor(n / 100)}/object-${n}`;

async function measure(objects: number, directory: string): Promise<void> {
  await using member = await MemberProcess.launch({ flags: [`--backup-url=file://${directory}`] });
  await using client = createClient({ endpoints: member.clientUrl, timeoutMs: 60_000, retryWrites: "always" });
  const ctl = async (...words: string[]) =>
    (await promisify(execFile)(program, [`--endpoints=${member.clientUrl}`, ...words], { maxBuffer: 1 << 28 })).stdout;
  const data = new DataGenerator(1);
  const put = (n: number) => client.bytes.put(Buffer.from(keyOf(n)), data.value({ kind: "kubernetes", bytes: 2000 }));
  const write = async (count: number) => {
    for (let first = 0; first < count; first += 200) {
      await Promise.all(Array.from({ length: Math.min(200, count - first) }, (_, n) => put(first + n)));
    }
  };
  await write(objects);
  await until("a base", () => ctl("backup", "now"));
  await write(objects / 10);
  const good = (await client.text.put("/registry/namespaces/team-0", "{}")).header.revision;
  for (const resource of resources) await client.text.delete(prefix(`/registry/${resource}/team-0/`));
  const last = (await client.text.delete("/registry/namespaces/team-0")).header.revision;
  await until("the archive", async () => (await ctl("backup", "status")).match(`Archived: +revision ${last} `)?.[0]);

  for (const words of [["log"], ["diff", `--from=${good}`], ["restore", `--rev=${good}`]]) {
    const seconds = async (...selection: string[]) => {
      const startMs = performance.now();
      assert.match(await ctl(...words, "--archive", ...selection), /\/team-0\//);
      return (performance.now() - startMs) / 1000;
    };
    const one = await seconds("--prefix", "/registry/pods/team-0/");
    const all = await seconds("--namespace=team-0");
    console.log(`| ${objects} | \`${words[0]}\` | ${shown(all)} | ${shown(one)} | ${shown(all / one)} |`);
  }
}

console.log("| objects | command | namespace, s | one prefix, s | ratio |\n| --- | --- | --- | --- | --- |");
for (const objects of values.objects.split(",").map(Number)) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-undo-"));
  await measure(objects, directory).finally(() => rmSync(directory, { recursive: true, force: true }));
}
