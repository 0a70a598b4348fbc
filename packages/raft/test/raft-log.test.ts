import { expect, it } from "vitest";
import { entriesBytes } from "../src/entry.js";
import { MemoryLog } from "../src/memory-log.js";
import { RaftLog } from "../src/raft-log.js";
import { at, buildEntries } from "./support/small-cluster.js";

it("keeps a slice of stored and unstable entries within its byte limit, but returns at least one", () => {
  const entries = buildEntries([1, 1, 1, 1, 1, 1]);
  const stored = new MemoryLog({ entries: entries.slice(0, 3) });
  const log = new RaftLog(stored, { applyingBytesMax: 1000, mayApplyUnstable: true });
  log.append(entries.slice(3));
  for (let bytesMax = 0; bytesMax <= entriesBytes(entries); bytesMax++) {
    const fitting = entries.filter((_, last) => last === 0 || entriesBytes(entries.slice(0, last + 1)) <= bytesMax);
    expect(log.slice(at(1), at(7), bytesMax)).toEqual(fitting);
  }
});
