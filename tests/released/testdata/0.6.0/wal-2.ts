import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LogIndex } from "@quorate/common";
import { openWal } from "@quorate/wal";

const directory = mkdtempSync(`${tmpdir()}/log-`);
const options = { directory, thread: true, metadata: new TextEncoder().encode("member 1") };

const first = await openWal(options);
await new Promise<void>((resolve) => {
  const entries = [1, 2, 3].map((index) => ({ index: index as LogIndex, data: new Uint8Array([index]) }));
  first.wal.append({ entries, state: new TextEncoder().encode("term 1"), mustSync: true }, resolve);
});
await first.wal.close();

const { wal, recovered } = await openWal(options);
console.log(recovered.entries.map((entry) => entry.index).join(" "), new TextDecoder().decode(recovered.state));
await wal.close();
rmSync(directory, { recursive: true });
