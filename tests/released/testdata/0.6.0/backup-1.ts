import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { openObjectStore } from "@quorate/backup";

const directory = mkdtempSync(`${tmpdir()}/archive-`);
const store = openObjectStore(`file://${directory}`);
await store.put("greetings/1", Buffer.from("hello"));
for await (const { name, bytes } of store.list("greetings/")) console.log(`${name} ${bytes}`);
rmSync(directory, { recursive: true });
