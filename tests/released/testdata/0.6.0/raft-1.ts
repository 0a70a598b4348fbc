import { type MemberId, RealRandom } from "@quorate/common";
import { decodeConfChange, type Envelope, emptyConfState, MemoryLog, RaftNode, type Ready } from "@quorate/raft";

const confState = { ...emptyConfState, voters: [1n, 2n, 3n] as MemberId[] };
const random = new RealRandom(); // members must draw different election timeouts
const inbox: Envelope[] = [];

class Member {
  readonly log = new MemoryLog(); // what is stored, kept in memory for followers that lag
  readonly node: RaftNode;
  readonly waiting = new Map<string, (total: number) => void>(); // this member's callers, by request ID
  reads: { request: string; index: number }[] = [];
  applied = 0;
  total = 0;

  constructor(id: bigint) {
    const start = { kind: "restart", hardState: undefined, confState } as const;
    this.node = new RaftNode({ id: id as MemberId, start }, { random, log: this.log });
  }

  add(request: string, amount: number, done: (total: number) => void): void {
    this.waiting.set(request, done);
    this.node.step({ kind: "propose", data: Buffer.from(JSON.stringify({ request, amount })) });
  }

  read(request: string, done: (total: number) => void): void {
    this.waiting.set(request, done);
    this.node.step({ kind: "read-index", context: Buffer.from(request) }); // the context returns in `readStates`
  }

  handle(ready: Ready): void {
    inbox.push(...ready.sendNow); // safe before the write lands
    if (ready.persist !== undefined) {
      this.log.append(ready.persist.entries); // a real driver writes hard state and entries to disk here, and goes on
      inbox.push(...ready.sendAfterPersist); // this and what follows: when the disk has synced
      if (ready.persist.done !== undefined) this.node.step(ready.persist.done);
    }
    for (const { kind, data, index } of ready.committed) {
      if (kind !== "normal") this.node.step({ kind: "conf-change-applied", change: decodeConfChange(kind, data) });
      else if (data.length > 0) {
        const { request, amount } = JSON.parse(Buffer.from(data).toString());
        this.total += amount;
        this.respond(request);
      }
      this.applied = index;
      this.node.step({ kind: "applied", index });
    }
    for (const { context, index } of ready.readStates) this.reads.push({ request: `${Buffer.from(context)}`, index });
    for (const { request, index } of this.reads) if (index <= this.applied) this.respond(request);
    this.reads = this.reads.filter(({ index }) => index > this.applied);
  }

  respond(request: string): void {
    this.waiting.get(request)?.(this.total);
    this.waiting.delete(request);
  }
}

const [first, second, third] = [new Member(1n), new Member(2n), new Member(3n)];
const members = [first, second, third];

function settle(): void {
  while (members.some(({ node }) => node.hasWork)) {
    for (const member of members) {
      for (let ready = member.node.takeReady(); ready; ready = member.node.takeReady()) member.handle(ready);
    }
    for (const { from, to, message } of inbox.splice(0)) {
      members.find(({ node }) => node.id === to)?.node.step({ kind: "message", from, message });
    }
  }
}

first.node.step({ kind: "campaign" });
settle();
second.add("request 1", 5, (total) => console.log("added at 2:", total));
settle();
third.read("request 2", (total) => console.log("read at 3:", total));
settle();

// A new member starts with the first configuration, because it replays the log from its beginning.
const fourth = new Member(4n);
members.push(fourth);
const change = { kind: "add-voter", member: fourth.node.id } as const;
first.node.step({ kind: "propose-conf-change", change: { version: 1, change, context: new Uint8Array() } });
settle();
console.log("member 4 has", fourth.total, "and knows the voters", fourth.node.confState.voters.join(" "));
