import * as fc from "fast-check";
import { expect, it } from "vitest";
import { leaseId } from "./build.js";
import { Cluster, type Member } from "./replicated-model.js";

const all = Number.POSITIVE_INFINITY;
const kind = <const Kind extends string>(name: Kind, weight: number) => ({ weight, arbitrary: fc.constant(name) });
const step = fc.record({
  kind: fc.oneof(
    kind("grant", 4),
    kind("revoke", 1),
    kind("regrant", 1),
    kind("renew", 10),
    kind("respond", 4),
    kind("commit", 3),
    kind("apply", 3),
    kind("settle", 6),
    kind("run", 5),
    kind("wait", 4),
    kind("pause", 1),
    kind("stall", 1),
    kind("drop", 1),
    kind("transfer", 1),
    kind("elect", 2),
    kind("learn", 1),
  ),
  who: fc.constantFrom(0, 1, 2, "deposed" as const, "leader" as const, "leader" as const),
  id: fc.integer({ min: 1, max: 3 }).map(leaseId),
  ttlSeconds: fc.integer({ min: 2, max: 12 }),
  count: fc.nat(3),
  ms: fc.constantFrom(1, 40, 300, 500, 999, 1001, 2000, 4000),
});
const options = fc.record({ hasShortcuts: fc.boolean(), checkpointIntervalSeconds: fc.constantFrom(1, 3, 300) });
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

function settle(cluster: Cluster, member: Member): void {
  member.respond(all);
  cluster.commit(all);
  cluster.apply(member, all);
}

/** Time passes in which the leader works without delays. */
function runHealthy(cluster: Cluster, ms: number): void {
  for (let leftMs = ms; leftMs > 0; leftMs -= 250) {
    cluster.wait(Math.min(leftMs, 250));
    settle(cluster, cluster.leader);
  }
}

function take(cluster: Cluster, { kind, who, id, ttlSeconds, count, ms }: Step): void {
  const deposed = cluster.members.find((one) => one.isLeader && one !== cluster.leader);
  const member = (who === "deposed" ? deposed : who === "leader" ? undefined : cluster.members[who]) ?? cluster.leader;
  if (kind === "revoke" || kind === "regrant") cluster.propose({ revoke: id });
  if (kind === "grant" || kind === "regrant") cluster.propose({ grant: id, ttlSeconds });
  if (kind === "renew") cluster.renew(member, id);
  if (kind === "respond" || (kind === "renew" && count > 1)) member.respond(count + 1);
  if (kind === "commit") cluster.commit(count + 1);
  if (kind === "apply") cluster.apply(member, count + 1);
  if (kind === "settle") settle(cluster, member);
  if (kind === "run") runHealthy(cluster, ms);
  if (kind === "wait") cluster.wait(ms);
  if (kind === "pause") cluster.wait(ms, member);
  if (kind === "stall") cluster.stall(member, count === 0);
  if (kind === "drop") cluster.dropsNext = count;
  if (kind === "transfer") member.expiry.transferring();
  if (kind === "elect") cluster.elect(member, count);
  if (kind === "learn") cluster.learn(member);
}

it("no lease expires before an acknowledged renewal allows, every renewal is answered, and every lease ends", async () => {
  const totals = { renewals: 0, expiries: 0 };
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300, size: "max" }), options, (steps, chosen) => {
      const cluster = new Cluster(chosen);
      for (const each of steps) take(cluster, each);
      for (const member of cluster.members) {
        cluster.stall(member, false);
        cluster.learn(member);
        member.respond(all);
      }
      runHealthy(cluster, 25_000);
      expect([cluster.leader.lessor.size, cluster.counts.unanswered]).toEqual([0, 0]);
      totals.renewals += cluster.counts.renewals;
      totals.expiries += cluster.counts.expiries;
    }),
    { numRuns: 1500 },
  );
  expect(Math.min(totals.renewals, totals.expiries)).toBeGreaterThan(300);
});
