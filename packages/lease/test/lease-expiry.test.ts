import type { Term } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { LeaseExpiry, type LeaseLog, Lessor } from "../src/index.js";
import { entry, leaseId } from "./build.js";
import { electionTimeoutMs, ScriptedLeader } from "./scripted-leader.js";

const term = (number: number): Term => number as Term;

/** A leader whose leases 1 to `count` have a TTL of 60 s and a checkpoint of 55 s. */
async function withCheckpoints(settings?: ConstructorParameters<typeof ScriptedLeader>[0], count = 1) {
  const leader = new ScriptedLeader(settings);
  for (let id = 1; id <= count; id++) leader.grant(id, 60);
  await leader.clock.advance(5500);
  leader.applyProposals();
  expect(leader.lessor.records().filter((one) => one.remainingTtlSeconds === 55)).toHaveLength(count);
  return leader;
}

/** Collects confirmations, which the test then gives or refuses. */
function holdConfirmations(leader: ScriptedLeader): ((isConfirmed: boolean) => void)[] {
  const held: ((isConfirmed: boolean) => void)[] = [];
  leader.confirm = (done) => held.push(done);
  return held;
}

describe("expiry", () => {
  it("is proposed at the first scan after the deadline, with the term and the applied index", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    await leader.clock.advance(1999);
    expect(leader.proposals).toEqual([]);
    await leader.clock.advance(1);
    expect(leader.proposals).toMatchObject([{ expired: [1n], checkpoints: [], term: 1, appliedIndex: 2 }]);
  });

  it("skips no scan when a confirmation is faster than the one before", async () => {
    const leader = new ScriptedLeader();
    let count = 0;
    leader.confirm = (done) => leader.clock.after(count++ % 2 === 0 ? 40 : 1, () => done(true));
    for (let id = 1; id <= 4; id++) {
      leader.grant(id, 3);
      await leader.clock.advance(500);
    }
    await leader.clock.advance(2550);
    expect(leader.proposals.map(({ expired }) => expired)).toEqual([[1n], [2n], [3n], [4n]]);
  });

  it("happens although every scan is later than a short election timeout", async () => {
    const leader = new ScriptedLeader({ electionTimeoutMs: 50 });
    leader.grant(1, 2);
    for (let scan = 0; scan < 4; scan++) {
      leader.pause(110);
      await leader.clock.advance(500);
    }
    expect(leader.expired).toEqual([1n]);
  });

  it("is not proposed until a quorum confirms the leader", async () => {
    const leader = new ScriptedLeader();
    const held = holdConfirmations(leader);
    leader.grant(1, 2);
    await leader.clock.advance(2500);
    held[0]?.(false);
    expect(leader.proposals).toEqual([]);
    held[1]?.(true);
    expect(leader.expired).toEqual([1n]);
  });

  it("asks for no confirmation while nothing is due", async () => {
    const leader = new ScriptedLeader();
    const held = holdConfirmations(leader);
    leader.grant(1, 4);
    await leader.clock.advance(3500);
    expect(held).toEqual([]);
  });

  it("has no effect in a later term, or on a lease that was granted again", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    leader.grant(2, 2);
    await leader.clock.advance(2000);
    leader.apply(() => leader.lessor.revoke(leaseId(1)));
    leader.grant(1, 2);
    const valid = (logTerm: number) =>
      leader.proposals.map((one) => leader.lessor.validWork(one, term(logTerm)).expired);
    expect([valid(1), valid(2)]).toEqual([[[2n]], [[]]]);
  });

  it("is postponed for leases that cannot be revoked now, whose renewals are refused", async () => {
    let isFull = true;
    const leader = new ScriptedLeader({ log: { revocable: (ids) => ids.filter((id) => !isFull || id !== 1n) } });
    await leader.clock.advance(100);
    leader.grant(1, 2);
    leader.grant(2, 2);
    await leader.clock.advance(2100);
    const responses = [leader.renew(1), leader.renew(2)];
    await leader.clock.advance(300);
    leader.applyProposals();
    expect([responses, leader.lessor.list()]).toEqual([[[undefined], [0]], [1n]]);
    isFull = false;
    await leader.clock.advance(7000);
    expect(leader.expired).toEqual([1n]);
  });
});

describe("leadership", () => {
  it("begins only when an entry of its term is applied, and extends the leases once", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    leader.expiry.lead(term(3));
    await leader.clock.advance(10_000);
    expect([leader.expiry.isLeading, leader.renew(1), leader.proposals]).toEqual([false, [undefined], []]);
    leader.apply(undefined, term(3));
    leader.expiry.lead(term(3));
    await leader.clock.advance(500);
    leader.expiry.lead(term(3));
    expect(leader.lessor.msUntilExpiry(leader.nowMs)).toBe(2000 + electionTimeoutMs - 500);
  });

  it.each([
    ["follow", (leader: ScriptedLeader) => leader.expiry.follow()],
    ["stop", (leader: ScriptedLeader) => leader.expiry.stop()],
    ["an entry of a later term", (leader: ScriptedLeader) => leader.apply(undefined, term(2))],
  ])("ends with %s, which refuses waiting requests and leaves no timer", async (_, end) => {
    const leader = await withCheckpoints();
    const clearing = leader.renew(1);
    leader.commitIndex = entry(100);
    const applying = leader.renew(1);
    end(leader);
    expect([clearing, applying]).toEqual([[undefined], [undefined]]);
    expect([leader.lessor.isPrimary, leader.clock.timerCount]).toEqual([false, 0]);
  });

  it("does not count a confirmation from an earlier term", () => {
    const leader = new ScriptedLeader();
    const held = holdConfirmations(leader);
    leader.grant(1, 10);
    const responses = leader.renew(1);
    leader.apply(undefined, term(3));
    leader.expiry.lead(term(3));
    held[0]?.(true);
    expect(responses).toEqual([undefined]);
  });

  it("checkpoints at most 50,000 leases before a transfer, and all before a shutdown", async () => {
    const leader = new ScriptedLeader();
    for (let id = 1; id <= 50_001; id++) leader.grant(id, 60);
    await leader.clock.advance(2000);
    leader.expiry.transferring();
    expect(leader.checkpoints).toHaveLength(50_000);
    leader.applyProposals();
    leader.expiry.checkpointAll();
    expect(leader.checkpoints).toEqual([58]);
  });
});

describe("a renewal", () => {
  it("is acknowledged only after a quorum confirms the leader", () => {
    const leader = new ScriptedLeader();
    const held = holdConfirmations(leader);
    leader.grant(1, 10);
    const responses = [leader.renew(1), leader.renew(1), leader.renew(2)];
    expect(responses).toEqual([[], [], []]);
    for (const [at, done] of held.entries()) done(at > 0);
    expect(responses).toEqual([[undefined], [10], [0]]);
  });

  it("is immediate only under a leader lease, and if nothing is pending for the lease", async () => {
    const state = { hasLeaderLease: true, mayRevoke: false };
    const log = { hasLeaderLease: () => state.hasLeaderLease, mayGrantOrRevoke: () => state.mayRevoke };
    const leader = await withCheckpoints({ log });
    leader.grant(2, 10);
    const renewNow = (id: number) => leader.expiry.renewNow(leaseId(id));
    expect([renewNow(1), renewNow(2), renewNow(3)]).toEqual([undefined, 10, undefined]);
    state.mayRevoke = true;
    expect(renewNow(2)).toBeUndefined();
    Object.assign(state, { hasLeaderLease: false, mayRevoke: false });
    expect(renewNow(2)).toBeUndefined();
  });

  it("waits for a committed revocation, but not for entries that leave the lease alone", () => {
    const leader = new ScriptedLeader({ log: { mayGrantOrRevoke: (id) => id === 1n } });
    leader.grant(1, 10);
    leader.grant(2, 10);
    leader.commitIndex = entry(leader.applied.index + 2);
    const responses = [leader.renew(1), leader.renew(2)];
    leader.apply();
    expect(responses).toEqual([[], [10]]);
    leader.apply(() => leader.lessor.revoke(leaseId(1)));
    expect(responses).toEqual([[0], [10]]);
  });

  it("is refused after a second without apply, but keeps the lease alive", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    leader.commitIndex = entry(100);
    for (let round = 0; round < 5; round++) {
      const responses = leader.renew(1);
      await leader.clock.advance(999);
      expect(responses).toEqual([]);
      await leader.clock.advance(1);
      expect(responses).toEqual([undefined]);
    }
    expect(leader.expired).toEqual([]);
  });

  it("of an overdue lease returns 0 only when the expiry is committed", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    await leader.clock.advance(3000);
    const responses = leader.renew(1);
    await leader.clock.advance(2000);
    expect(responses).toEqual([]);
    leader.commitProposals();
    expect([responses, leader.expiry.hasUncommitted]).toEqual([[0], false]);
  });

  it.each(["commitProposals", "applyProposals"] as const)(
    "after a checkpoint waits for %s to clear it",
    async (step) => {
      const leader = await withCheckpoints();
      const responses = [leader.renew(1), leader.renew(1)];
      expect([responses, leader.checkpoints]).toEqual([[[], []], [0]]);
      leader[step]();
      expect(responses).toEqual([[60], [60]]);
    },
  );

  it("does not rely on a committed clearing that a later checkpoint follows", async () => {
    const leader = await withCheckpoints({ log: { mayGrantOrRevoke: () => false } });
    leader.renew(1);
    leader.commitProposals();
    await leader.clock.advance(8000);
    leader.expiry.checkpointAll();
    expect([leader.checkpoints, leader.renew(1)]).toEqual([[0, 52], []]);
  });

  it("shares the clearing entry with its batch, up to 1,000 leases", async () => {
    const deferred: (() => void)[] = [];
    const leader = await withCheckpoints({ defer: (run) => deferred.push(run) }, 1002);
    for (let id = 1; id <= 1002; id++) leader.renew(id);
    for (const run of deferred) run();
    expect(leader.proposals.map(({ checkpoints }) => checkpoints.length)).toEqual([1000, 2]);
  });

  it("is acknowledged although the log dropped a checkpoint and its clearing", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 60);
    await leader.clock.advance(5000);
    const responses = leader.renew(1);
    expect(leader.checkpoints).toEqual([55, 0]);
    leader.proposals.length = 0;
    await leader.clock.advance(500);
    leader.applyProposals();
    expect(responses).toEqual([60]);
  });

  it("does not take a slow checkpoint for a dropped one", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 60);
    await leader.clock.advance(5000);
    const responses = leader.renew(1);
    await leader.clock.advance(2000);
    leader.apply();
    expect([responses, leader.checkpoints]).toEqual([[], [55, 0]]);
  });

  it("is refused when its entry takes longer than the request timeout", async () => {
    const leader = await withCheckpoints();
    const first = leader.renew(1);
    await leader.clock.advance(6999);
    const second = leader.renew(1);
    expect(first).toEqual([]);
    await leader.clock.advance(1);
    leader.applyProposals();
    expect([first, second]).toEqual([[undefined], [60]]);
  });

  it("still clears checkpoints in a log that accepts no new ones", async () => {
    let accepts = true;
    const leader = await withCheckpoints({ log: { acceptsCheckpoints: () => accepts } });
    accepts = false;
    await leader.clock.advance(20_000);
    leader.expiry.checkpointAll();
    const responses = leader.renew(1);
    expect(leader.checkpoints).toEqual([0]);
    leader.applyProposals();
    expect(responses).toEqual([60]);
  });

  it("waits for a checkpoint that was proposed before the log stopped accepting them", async () => {
    let accepts = true;
    const leader = new ScriptedLeader({ log: { acceptsCheckpoints: () => accepts } });
    leader.grant(1, 60);
    await leader.clock.advance(5500);
    accepts = false;
    await leader.clock.advance(10_000);
    const responses = leader.renew(1);
    expect([responses, leader.checkpoints]).toEqual([[], [55, 0]]);
    leader.applyProposals();
    expect([responses, leader.lessor.durableTtlSeconds(leaseId(1))]).toEqual([[60], 60]);
  });

  it("does not wait for a checkpoint that was never proposed", async () => {
    const leader = new ScriptedLeader({ log: { acceptsCheckpoints: () => false } });
    leader.grant(1, 60);
    await leader.clock.advance(20_000);
    expect([leader.renew(1), leader.proposals]).toEqual([[60], []]);
  });
});

it("a read waits for a confirmation and for everything that is committed", () => {
  const leader = new ScriptedLeader({ log: { mayGrantOrRevoke: () => false } });
  const held = holdConfirmations(leader);
  const results: boolean[] = [];
  leader.commitIndex = entry(2);
  for (const isConfirmed of [false, true]) {
    leader.expiry.whenReadable((isReadable) => results.push(isReadable));
    held.pop()?.(isConfirmed);
  }
  expect(results).toEqual([false]);
  leader.apply();
  expect(results).toEqual([false, true]);
});

describe("leases do not age", () => {
  it("while the process is paused", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    leader.pause(60_000);
    await leader.clock.advance(1000);
    expect([leader.expired, leader.renew(1)]).toEqual([[], [2]]);
  });

  it("while the leader is stalled and refuses renewals", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    leader.expiry.stallChanged({ isStalled: true });
    await leader.clock.advance(60_000);
    expect(leader.renew(1)).toEqual([undefined]);
    leader.expiry.stallChanged({ isStalled: false });
    await leader.clock.advance(1999);
    expect(leader.expired).toEqual([]);
    await leader.clock.advance(1);
    expect(leader.expired).toEqual([1n]);
  });

  it("while the only voter is stalled, which acknowledges the TTL that would survive a restart", async () => {
    const leader = await withCheckpoints({ log: { isOnlyVoter: () => true } });
    leader.grant(2, 10);
    const before = leader.renew(1);
    leader.expiry.stallChanged({ isStalled: true });
    await leader.clock.advance(60_000);
    expect([before, leader.renew(1), leader.renew(2)]).toEqual([[55], [55], [10]]);
  });
});

it("refuses a missing option or port", () => {
  const { clock } = new ScriptedLeader();
  const log = { applied: () => {} } as unknown as LeaseLog;
  expect(() => new LeaseExpiry(new Lessor(), {} as never, { log, clock })).toThrow("options.electionTimeoutMs must be");
  expect(() => new LeaseExpiry(new Lessor(), { electionTimeoutMs }, { log, clock })).toThrow(
    "ports.log.commitIndex must be a function",
  );
});

describe("a dropped proposal", () => {
  it("that clears a checkpoint is repeated only once a renewal has waited for a whole scan interval", async () => {
    const leader = await withCheckpoints();
    await leader.clock.advance(1);
    leader.renew(1);
    leader.proposals.length = 0;
    await leader.clock.advance(499);
    expect(leader.checkpoints).toEqual([]);
    await leader.clock.advance(500);
    expect(leader.checkpoints).toEqual([0]);
  });

  it("that expires a lease causes no checkpoint entry for its waiting renewal", async () => {
    const leader = new ScriptedLeader();
    leader.grant(1, 2);
    await leader.clock.advance(2000);
    const responses = leader.renew(1);
    leader.proposals.length = 0;
    await leader.clock.advance(1500);
    expect([responses, leader.proposals]).toEqual([[], []]);
  });
});

it("proposes no further checkpoints once a proposal has ended the leadership", async () => {
  const proposed: unknown[] = [];
  const propose = (work: unknown): number => {
    leader.expiry.follow();
    return proposed.push(work);
  };
  const leader = new ScriptedLeader({ lessor: { checkpointsPerLookMax: 1 }, log: { propose } });
  for (const id of [1, 2]) leader.grant(id, 60);
  await leader.clock.advance(2000);
  leader.expiry.checkpointAll();
  expect([proposed.length, leader.expiry.hasUncommitted]).toEqual([1, false]);
});
