import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type MemberId, silentLogger } from "@quorate/common";
import { findCorrupt } from "@quorate/features/maintenance";
import { describe, expect, it } from "vitest";
import { ClusterHarness } from "../../support/cluster-harness.js";

const at = (member: number, hash: number) => ({ member: BigInt(member) as MemberId, hash, compacted: -1 });
const maintenance = { autoCompaction: { mode: "off" }, compactHashCheckMs: 0, downgradeCheckMs: 0 } as const;

describe("findCorrupt", () => {
  for (const [title, hashes, members, expected] of [
    ["nobody when all agree", [at(1, 7), at(2, 7), at(3, 7)], 3, []],
    ["the one that differs from a majority", [at(1, 7), at(2, 8), at(3, 7)], 3, [2n]],
    ["the leader too", [at(1, 8), at(2, 7), at(3, 7)], 3, [1n]],
    ["no name when nobody has a majority", [at(1, 7), at(2, 8)], 2, [undefined]],
    ["no name when the rest of the cluster was not heard", [at(1, 7), at(2, 7), at(3, 8)], 5, [undefined]],
  ] as const) {
    it(`names ${title}`, () => expect(findCorrupt(hashes, members)).toEqual(expected));
  }
});

/** Three members of which the third has another value on its disk. In format 1 no checksum shows that. */
async function startCorrupt(intervals: { corruptCheckMs: number; compactHashCheckMs: number }) {
  const harness = await ClusterHarness.started({
    options: { dataFormatMax: 1, maintenance: { ...maintenance, ...intervals } },
  });
  const [first, , third] = harness.founders as [MemberId, MemberId, MemberId];
  await harness.must(first, "KV/Put", { key: "a", value: "as it was written" });
  await harness.must(first, "KV/Put", { key: "b", value: "1" });
  await harness.level();
  await harness.cluster.finished(harness.cluster.stop(third));
  const path = join(harness.cluster.machine(third).directory, "db");
  const corrupt = readFileSync(path, "latin1").replaceAll("as it was written", "as nobody wrote!!");
  writeFileSync(path, corrupt, "latin1");
  await harness.start(third);
  await harness.led();
  return { harness, first, third };
}

describe("CorruptionCheck", () => {
  it("stops all writes when a member has other data", async () => {
    const { harness, first, third } = await startCorrupt({ corruptCheckMs: 1000, compactHashCheckMs: 0 });
    await harness.cluster.until(() => harness.member(first).state.alarms.list(0).length > 0);
    expect(harness.member(first).state.alarms.list(0)).toEqual([{ memberID: third, alarm: 2 }]);
    const response = await harness.ask(first, "KV/Put", { key: "a", value: "2" });
    expect(response).toMatchObject({ error: { message: "etcdserver: corrupt cluster" } });
    await harness.dispose();
  });

  it("compares the hash of each compaction", async () => {
    const { harness, first, third } = await startCorrupt({ corruptCheckMs: 0, compactHashCheckMs: 1000 });
    await harness.cluster.advance(5000);
    expect(harness.member(first).state.alarms.list(0)).toEqual([]);
    await harness.must(first, "KV/Compact", { revision: "3" });
    await harness.cluster.until(() => harness.member(first).state.alarms.list(0).length > 0);
    expect(harness.member(first).state.alarms.list(0)).toEqual([{ memberID: third, alarm: 2 }]);
    await harness.dispose();
  });

  it("logs each check with etcd's messages", async () => {
    const lines: string[] = [];
    const logger = () => ({ ...silentLogger, info: (message: string) => void lines.push(message) });
    const intervals = { corruptCheckMs: 1000, compactHashCheckMs: 1000 };
    const harness = await ClusterHarness.started({
      logger,
      options: { maintenance: { ...maintenance, ...intervals } },
    });
    const [first] = harness.founders as [MemberId];
    const logged = (message: string) => harness.cluster.until(() => lines.includes(message));
    await logged("finished compaction hash check");
    await logged("finished peer corruption check");
    expect(lines).not.toContain("successfully checked hash on whole cluster");
    await harness.must(first, "KV/Put", { key: "a", value: "1" });
    await harness.must(first, "KV/Compact", { revision: "2" });
    await logged("successfully checked hash on whole cluster");
    await harness.cluster.finished(harness.member(first).core.corruptionCheck.findDifferences());
    expect(lines).toContain("initial corruption checking passed; no corruption");
    await harness.dispose();
  });

  it("finds the difference before a member serves", async () => {
    const { harness, first, third } = await startCorrupt({ corruptCheckMs: 0, compactHashCheckMs: 0 });
    const ask = (id: MemberId) => harness.cluster.finished(harness.member(id).core.corruptionCheck.findDifferences());
    expect(await ask(third)).toEqual(harness.founders.filter((id) => id !== third));
    expect(await ask(first)).toEqual([third]);
    await harness.dispose();
  });
});
