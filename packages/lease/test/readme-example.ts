import { setTimeout as sleep } from "node:timers/promises";
import { deserialize, serialize } from "node:v8";
import { type LeaseId, type LogIndex, type MemberId, RealClock, RealRandom, type Term } from "@quorate/common";
import { type Envelope, emptyConfState, MemoryLog, RaftNode, type Ready } from "@quorate/raft";
import { type LeaseEntry, LeaseExpiry, type LeaseLog, Lessor } from "../src/index.js";

type Command =
  { grant: { id: LeaseId; ttlSeconds: number } } | { attach: { id: LeaseId; key: string } } | { work: LeaseEntry };
const [clock, random] = [new RealClock(), new RealRandom()];
const confState = { ...emptyConfState, voters: [1n, 2n, 3n] as MemberId[] };
const network: Envelope[] = [];

class Member {
  readonly log = new MemoryLog();
  readonly lessor = new Lessor();
  readonly keys = new Map<string, LeaseId>(); // the application's data
  readonly node: RaftNode;
  readonly expiry: LeaseExpiry;
  readonly confirmations = new Map<string, (isConfirmed: boolean) => void>();
  applied = { index: 0 as LogIndex, term: 0 as Term };

  constructor(id: MemberId) {
    const start = { kind: "restart", hardState: undefined, confState } as const;
    this.node = new RaftNode({ id, start }, { random, log: this.log });
    const log: LeaseLog = {
      applied: () => this.applied,
      commitIndex: () => this.node.furthestCommit,
      lastIndex: () => this.node.status().lastIndex,
      propose: (work) => void this.propose({ work }),
      confirmLeadership: (done) => {
        const context = Buffer.from(random.bytes(16));
        if (this.node.step({ kind: "read-index", context }) !== undefined) return done(false); // refused
        this.confirmations.set(context.toString("hex"), done);
      },
    };
    this.expiry = new LeaseExpiry(this.lessor, { electionTimeoutMs: 100 }, { log, clock });
  }

  propose(command: Command): void {
    this.node.step({ kind: "propose", data: serialize(command) });
  }

  handle(ready: Ready): void {
    this.log.append(ready.persist?.entries ?? []); // see @quorate/raft for a driver with a disk
    network.push(...ready.sendNow, ...ready.sendAfterPersist);
    if (ready.persist?.done !== undefined) this.node.step(ready.persist.done);
    for (const { data, index, term } of ready.committed) {
      if (data.length > 0) this.apply(deserialize(data), index, term);
      this.applied = { index, term };
      this.node.step({ kind: "applied", index });
    }
    if (this.node.isLeader) this.expiry.lead(this.node.term);
    else this.expiry.follow();
    this.expiry.applied();
    const confirmed = new Set(ready.readStates.map(({ context }) => Buffer.from(context).toString("hex")));
    for (const [context, done] of this.confirmations) {
      if (this.node.isLeader && !confirmed.has(context)) continue;
      this.confirmations.delete(context);
      done(this.node.isLeader);
    }
  }

  // This must not throw: every member applies the same entry, and applies it again after a restart.
  apply(command: Command, index: LogIndex, term: Term): void {
    if ("grant" in command) {
      if (this.lessor.has(command.grant.id)) return; // a proposer that retries can commit a grant twice
      this.lessor.grant({ ...command.grant, grantedAt: index }, clock.monotonicMs());
    } else if ("attach" in command) {
      const { id, key } = command.attach;
      if (!this.lessor.has(id)) return; // the lease may have ended since the proposal
      const previous = this.keys.get(key);
      if (previous !== undefined) this.lessor.detach(previous, [Buffer.from(key)]);
      this.lessor.attach(id, [Buffer.from(key)]);
      this.keys.set(key, id);
    } else {
      this.applyWork(command.work, term);
    }
  }

  applyWork(work: LeaseEntry, term: Term): void {
    const { expired, checkpoints } = this.lessor.validWork(work, term);
    for (const id of expired) {
      for (const key of this.lessor.revoke(id).keys) this.keys.delete(Buffer.from(key).toString());
    }
    for (const { id, remainingTtlSeconds } of checkpoints) this.lessor.checkpoint(id, remainingTtlSeconds);
  }
}

const members = confState.voters.map((id) => new Member(id));
let isolated: MemberId | undefined;
const ticker = setInterval(() => {
  for (const member of members) {
    member.node.step({ kind: "tick" });
    for (let ready = member.node.takeReady(); ready; ready = member.node.takeReady()) member.handle(ready);
  }
  for (const { from, to, message } of network.splice(0)) {
    if (from === isolated || to === isolated) continue;
    members.find(({ node }) => node.id === to)?.node.step({ kind: "message", from, message });
  }
}, 10);

async function until(condition: (member: Member) => boolean): Promise<Member> {
  for (; ; await sleep(10)) for (const member of members) if (condition(member)) return member;
}

const id = 7n as LeaseId;
const leader = await until(({ expiry }) => expiry.isLeading);
const renew = () => new Promise((done) => leader.expiry.renew(id, done));
leader.propose({ grant: { id, ttlSeconds: 2 } });
leader.propose({ attach: { id, key: "sessions/ann" } });
leader.propose({ grant: { id, ttlSeconds: 2 } }); // a retry
leader.propose({ attach: { id: 8n as LeaseId, key: "sessions/bob" } }); // there is no such lease
await until(({ keys }) => keys.size > 0);
await sleep(500);
console.log("keys:", [...leader.keys.keys()]); // [ 'sessions/ann' ]
const renewedAtMs = clock.monotonicMs();
console.log("renewed for", await renew()); // 2

isolated = leader.node.id;
console.log("renewed by the isolated leader for", await renew()); // undefined: retry at the new leader
await until(({ keys }) => keys.size === 0);
console.log("expired early:", clock.monotonicMs() - renewedAtMs < 2000); // false

clearInterval(ticker);
for (const { expiry } of members) expiry.stop();
