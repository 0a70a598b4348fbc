import { basename, dirname } from "node:path";
import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { JoiningHost } from "./joining-host.js";
import { database, expectVoter, listOf, one, seed, settle, three, two, write } from "./support.js";

const mustStart = clusters();

describe(`a host that loses its power at each step of a join (SEED=${seed})`, () => {
  it.each([
    { what: "is new", files: undefined, stepsMin: 15 },
    { what: "has lost everything", files: [], stepsMin: 20 },
    { what: "has lost its log", files: database, stepsMin: 28 },
    { what: "has a damaged log", files: [...database, "/wal/damaged.wal", "/wal/intact.wal"], stepsMin: 34 },
  ])("joins at its next start, and keeps the old files, if it $what", async ({ files, stepsMin }) => {
    const harness = await mustStart({ seed });
    const host = new JoiningHost(harness, 3, [one, two]);
    let step = 0;
    for (let wasKilled = true; wasKilled; ) {
      const former = host.id;
      host.loseData(files ?? []);
      await harness.cluster.advance(step === 0 ? 6000 : 1000);
      if (files === undefined) await harness.must(one, "Cluster/MemberRemove", { ID: former });
      host.killAt = ++step;
      host.start();
      await settle(harness, host);
      wasKilled = host.state === "down";
      await write(harness, `step ${step}`);
      host.killAt = Number.POSITIVE_INFINITY;
      if (wasKilled) host.start();
      await settle(harness, host);

      await expectVoter(harness, host, `step ${step}`);
      expect(host.id).not.toBe(former);
      expect(listOf(harness)).toHaveLength(3);
      for (const file of files ?? []) {
        const copies = host.disk.list(dirname(file)).filter((name) => name.startsWith("lost-"));
        expect(copies.flatMap((name) => host.disk.list(`${dirname(file)}/${name}`))).toContain(basename(file));
      }
    }
    expect(step).toBeGreaterThan(stepsMin);
  });
});

describe("a join", () => {
  it.each([seed, seed + 1, seed + 2])("of three hosts at once survives repeated kills (SEED=%i)", async (seed) => {
    // The new members catch up from a snapshot.
    const harness = await mustStart({ seed, members: 5, options: { snapshotCount: 10, catchUpEntries: 2 } });
    const { random } = harness.cluster;
    const hosts = [4, 5, 6].map((number) => new JoiningHost(harness, number, [one, two, three]));
    for (const host of hosts) host.loseData([]);
    await harness.cluster.advance(6000);
    for (let at = 0; at < 20; at++) await write(harness, "before");
    const kills = new Map(hosts.map((host) => [host, 4]));
    await harness.cluster.until(() => {
      for (const host of hosts) {
        if (host.failure !== undefined) throw host.failure;
        if (host.state !== "down") continue;
        const left = kills.get(host) as number;
        kills.set(host, left - 1);
        host.killAt = left > 0 ? random.integer(1, 30) : Number.POSITIVE_INFINITY;
        host.start();
      }
      return hosts.every(({ state }) => state === "joined");
    }, 300_000);
    for (const host of hosts) await expectVoter(harness, host, "before");
    expect(listOf(harness)).toHaveLength(6);
  });
});
