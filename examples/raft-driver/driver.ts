// Connects a Raft node to its log, its peers and the counter.
import { type MemberId, type PeerNetwork, RealRandom } from "@quorate/common";
import {
  decodeMessage,
  type Entry,
  type Envelope,
  emptyConfState,
  encodeMessage,
  MemoryLog,
  RaftError,
  type RaftInput,
  RaftNode,
  type Ready,
  type Snapshot,
} from "@quorate/raft";
import type { Recovered, Wal } from "@quorate/wal";
import { apply, type Command, type Counter, decode, emptyCounter, encode } from "./counter.ts";
import { fromRecovered, toBatch, toRecord } from "./storage.ts";

const tickMs = 100;
const entriesPerSnapshot = 10;

export class Driver {
  counter: Counter;
  snapshotsReceived = 0;
  readonly node: RaftNode;
  readonly #wal: Wal;
  readonly #network: PeerNetwork;
  readonly #log: MemoryLog;
  readonly #ticker: NodeJS.Timeout;
  #snapshot: Snapshot | undefined;
  #isScheduled = false;
  #isStopped = false;

  constructor(
    { id, voters, recovered }: { id: MemberId; voters: readonly MemberId[]; recovered: Recovered },
    { wal, network }: { wal: Wal; network: PeerNetwork },
  ) {
    this.#wal = wal;
    this.#network = network;

    // Recovery: start from the snapshot. Raft hands out the committed entries after it again.
    const { snapshot, entries, hardState } = fromRecovered(recovered);
    this.#snapshot = snapshot;
    this.counter = snapshot === undefined ? emptyCounter : decode<Counter>(snapshot.data);
    this.#log = new MemoryLog({ ...(snapshot && { base: snapshot }), entries, snapshot: () => this.#snapshot });
    const confState = snapshot?.confState ?? { ...emptyConfState, voters };
    const start = { kind: "restart", hardState, confState } as const;
    this.node = new RaftNode({ id, start }, { random: new RealRandom(), log: this.#log });

    network.receive({
      message: (from, frame) => this.#receive(from, frame),
      linkLost: (peer) => this.#step({ kind: "unreachable", peer }),
      snapshot: () => undefined, // Only for large snapshots, which use `sendSnapshot`.
      answer: () => Promise.reject(new Error("this member takes no requests")),
    });
    this.#ticker = setInterval(() => this.#step({ kind: "tick" }), tickMs);
  }

  /** A proposal can be lost, for example with its leader. The caller repeats it until it is applied. */
  propose(command: Command): void {
    this.#step({ kind: "propose", data: encode(command) });
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#ticker);
  }

  #receive(from: MemberId, frame: Uint8Array): void {
    try {
      // The frame is valid only during this call, and decoded entries are views into it.
      this.#step({ kind: "message", from, message: decodeMessage(new Uint8Array(frame)) });
    } catch (error) {
      if (error instanceof RaftError && error.fault.code === "raft/malformed") return;
      console.error(error);
      process.exit(1); // An invariant of Raft is broken.
    }
  }

  /** All inputs of one event loop iteration share one Ready, and so one sync. */
  #step(input: RaftInput): void {
    if (this.#isStopped) return;
    this.node.step(input);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      if (this.#isStopped) return;
      for (let ready = this.node.takeReady(); ready !== undefined; ready = this.node.takeReady()) this.#handle(ready);
    });
  }

  #handle({ sendNow, persist, sendAfterPersist, committed }: Ready): void {
    this.#send(sendNow);
    if (persist !== undefined) {
      if (persist.snapshot !== undefined) this.#install(persist.snapshot);
      this.#log.append(persist.entries);
      this.#wal.append(toBatch(persist), () => {
        this.#send(sendAfterPersist); // Votes and acknowledgements leave only after the sync.
        if (persist.done !== undefined) this.#step(persist.done);
      });
    }
    this.#apply(committed);
  }

  #send(envelopes: readonly Envelope[]): void {
    for (const { to: peer, message } of envelopes) {
      const isQueued = this.#network.send(peer, [encodeMessage(message)]);
      if (!isQueued) this.#step({ kind: "unreachable", peer });
      // If it is lost after all, the follower rejects the next append and gets another snapshot.
      if (message.kind === "snapshot") this.#step({ kind: "snapshot-status", peer, isDelivered: isQueued });
    }
  }

  #apply(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    for (const { data } of entries) {
      // A new leader's first entry is empty.
      if (data.length > 0) this.counter = apply(this.counter, decode<Command>(data));
    }
    this.#step({ kind: "applied", index: last.index });
    if (last.index - (this.#snapshot?.index ?? 0) >= entriesPerSnapshot) this.#takeSnapshot(last);
  }

  #takeSnapshot({ index, term }: Entry): void {
    this.#snapshot = { index, term, confState: this.node.confState, data: encode(this.counter) };
    this.#log.compact(index); // A real service keeps some entries for followers that lag a little.
    this.#wal.saveSnapshot(toRecord(this.#snapshot), () => {
      if (!this.#isStopped) this.#wal.release(index);
    });
  }

  #install(snapshot: Snapshot): void {
    this.#log.applySnapshot(snapshot);
    this.#snapshot = snapshot;
    this.counter = decode<Counter>(snapshot.data);
    this.snapshotsReceived += 1;
  }
}
