// Searches for a time at which the members' bounds exclude the revision that was really the newest one.
import type { MemberId } from "@quorate/common";
import { ChangesResponse } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();
const firstSeed = Number(process.env.SEED ?? 1);
const seeds = Array.from({ length: process.env.QUORATE_TESTS === "quick" ? 3 : 24 }, (_, n) => firstSeed + n);

it.each(seeds)("a time lies within the bounds that the members give (seed %i)", async (seed) => {
  const random = new SimulatedRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[random.integer(0, items.length - 1)] as T;
  const harness = await mustStart({ seed });
  const { cluster, founders } = harness;
  const wallSkewMs = [0, -400, 0, 400][seed % 4] as number;
  const skewed = founders[2] as MemberId;
  await cluster.finished(cluster.stop(skewed));
  await cluster.finished(cluster.start(skewed, { clockFaults: { rate: 1, wallSkewMs } }));
  await harness.led();
  await harness.level();
  await cluster.advance(3_000);

  const points: { atMs: number; revision: bigint }[] = [];
  for (let step = 0; step < 30; step++) {
    const at = pick(founders);
    await harness.must(at, "KV/Put", { key: "k", value: `${step}` });
    const revision = BigInt(harness.member(at).state.mvcc.revision);
    await cluster.advance(pick([0, 2, 100]));
    points.push({ atMs: Math.floor(cluster.clock.wallMs()), revision });
    await cluster.advance(pick([0, 2, 200, 2_500]));
  }
  if (seed % 3 === 0) {
    cluster.crash(await harness.led(), "process");
    await cluster.advance(5_000);
  }

  const asked = founders.find((id) => cluster.running.includes(id)) as MemberId;
  const lookUp = async (atMs: number) => {
    const call = harness.begin(asked, "Insight/Changes", { atUs: BigInt(atMs) * 1000n });
    await cluster.until(() => call.isOver);
    return ChangesResponse.decode(call.message as Uint8Array);
  };
  let exact = 0;
  for (const { atMs, revision } of points) {
    const spreadMs = Number((await lookUp(atMs)).clockSpreadUs / 1000n);
    const [min, max] = [(await lookUp(atMs - spreadMs)).revisionAtMin, (await lookUp(atMs + spreadMs)).revisionAtMax];
    expect(min > 0n && min <= revision && revision <= max, `${revision} is not in ${min}..${max}`).toBe(true);
    if (min === max) exact += 1;
  }
  if (wallSkewMs === 0) expect(exact).toBeGreaterThan(0);
});
