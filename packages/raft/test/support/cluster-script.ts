import type { LogIndex, MemberId, Term } from "@quorate/common";
import type { ScriptRunner } from "@quorate/testkit";
import { decodeConfChange } from "../../src/codec/conf-change-codec.js";
import {
  type ConfChange,
  type ConfChangeTransition,
  type ConfState,
  emptyConfState,
  type MemberChange,
  type Snapshot,
} from "../../src/conf-change.js";
import type { Entry } from "../../src/entry.js";
import { MemoryLog } from "../../src/memory-log.js";
import type { Envelope } from "../../src/message.js";
import type { RaftFault } from "../../src/raft-error.js";
import { RaftNode } from "../../src/raft-node.js";
import type { RaftOptions } from "../../src/raft-options.js";
import type { Persisted } from "../../src/raft-input.js";
import type { Ready } from "../../src/ready.js";
import { describeEvent, describeMessage, describeStatus, entryText } from "./script-text.js";

/** A member of a script: its core, its stored log, and the work that its disk and its state machine have not done. */
type Member = {
  readonly core: RaftNode;
  readonly log: MemoryLog;
  /** What the state machine would send to a member that lags. */
  snapshot: Snapshot;
  readonly writes: { ready: Ready; done: Persisted | undefined }[];
  readonly applies: (readonly Entry[])[];
};

type Settings = Partial<Omit<RaftOptions, "id" | "start">>;

/**
 * Lets a script drive a cluster of cores: every command is one input, or one step of the work that a
 * driver, a disk or a network would do. The answers tell what each core hands out and what happened.
 *
 * `members 1 2 3 learners=4 at=10 pre-vote check-quorum window=2` starts members that all hold a
 * snapshot up to entry 10 (`blank` instead: they hold nothing). `settle` does all work until nobody has
 * any; `take`, `sync`, `apply` and `deliver` do it piece by piece. A command after `quietly` answers nothing.
 */
export class ClusterScript implements ScriptRunner {
  readonly #members = new Map<MemberId, Member>();
  #network: Envelope[] = [];
  #settings: Settings = {};
  #lines: string[] = [];

  execute(line: string): string {
    this.#lines = [];
    const isQuiet = line.startsWith("quietly ");
    const [command = "", ...words] = (isQuiet ? line.slice("quietly ".length) : line).split(" ");
    this.#run(command, words);
    return isQuiet || this.#lines.length === 0 ? "ok" : this.#lines.join("\n");
  }

  #run(command: string, words: readonly string[]): void {
    if (command === "members") return this.#start(words);
    if (command === "settle") return this.#settle(words.map(memberId));
    const member = this.#member(words[0]);
    const [, first = "", ...rest] = words;
    const { core } = member;
    switch (command) {
      case "campaign":
        return this.#say(core.step({ kind: "campaign" }));
      case "tick":
        for (let i = 0; i < Number(first || 1); i++) core.step({ kind: "tick" });
        return;
      case "timeout":
        return core.setElectionTimeout(Number(first));
      case "propose":
        return this.#say(core.step({ kind: "propose", data: new TextEncoder().encode(first) }));
      case "change":
        return this.#say(core.step({ kind: "propose-conf-change", change: parseChange([first, ...rest]) }));
      case "read":
        return this.#say(core.step({ kind: "read-index", context: new TextEncoder().encode(first) }));
      case "transfer":
        return this.#say(core.step({ kind: "transfer", to: memberId(first) }));
      case "forget-leader":
        return this.#say(core.step({ kind: "forget-leader" }));
      case "unreachable":
        return this.#say(core.step({ kind: "unreachable", peer: memberId(first) }));
      case "snapshot-failed":
        return this.#say(core.step({ kind: "snapshot-status", peer: memberId(first), isDelivered: false }));
      case "compact":
        return member.log.compact(Number(first) as LogIndex);
      case "take":
        return void this.#take(member);
      case "sync":
        return this.#sync(member);
      case "apply":
        return this.#apply(member);
      case "deliver":
        return void this.#deliver(core.id, first === "" ? undefined : memberId(first));
      case "lose":
        return this.#lose(core.id);
      case "status":
        return void this.#lines.push(...describeStatus(core.status()));
      case "log":
        return void this.#lines.push(`${core.id} has ${logText(member.log)}`);
      default:
        throw new Error(`unknown command ${command}`);
    }
  }

  #start(words: readonly string[]): void {
    const values = new Map(
      words.filter((word) => word.includes("=")).map((word) => word.split("=") as [string, string]),
    );
    const ids = words.filter((word) => /^\d+$/.test(word)).map(memberId);
    if (ids.some((id) => this.#members.has(id))) this.#beginAnew();
    const learners = (values.get("learners")?.split(",") ?? []).map(memberId);
    const voters = (values.get("voters")?.split(",") ?? words.filter((word) => /^\d+$/.test(word))).map(memberId);
    const isBlank = words.includes("blank");
    const confState = isBlank ? emptyConfState : { ...emptyConfState, voters, learners };
    this.#settings = {
      isPreVoteOn: words.includes("pre-vote"),
      isCheckQuorumOn: words.includes("check-quorum") || words.includes("lease-reads"),
      reads: words.includes("lease-reads") ? "lease-based" : "safe",
      isConfChangeValidationOn: !words.includes("any-change"),
      isStepDownOnRemovalOn: words.includes("step-down-when-removed"),
      inflightMessagesMax: Number(values.get("window") ?? 512),
      ...(words.includes("one-entry-each") ? { messageBytesMax: 0, applyingBytesMax: 1 } : {}),
    };
    const index = isBlank ? 0 : Number(values.get("at") ?? 10);
    for (const id of [...ids, ...(isBlank ? [] : learners)]) this.#members.set(id, this.#build(id, confState, index));
  }

  /** The same members again: another cluster, which hears nothing of the last one. */
  #beginAnew(): void {
    this.#members.clear();
    this.#network = [];
  }

  #build(id: MemberId, confState: ConfState, index: number): Member {
    const snapshot = {
      index: index as LogIndex,
      term: (index === 0 ? 0 : 1) as Term,
      confState,
      data: new Uint8Array(0),
    };
    const made: { member?: Member } = {};
    const log = new MemoryLog({
      base: { index: snapshot.index, term: snapshot.term },
      snapshot: () => made.member?.snapshot,
    });
    const start = { kind: "restart", hardState: undefined, confState, applied: snapshot.index } as const;
    const core = new RaftNode({ ...this.#settings, id, start }, { random: { integer: (min) => min }, log });
    made.member = { core, log, snapshot, writes: [], applies: [] };
    return made.member;
  }

  #member(word: string | undefined): Member {
    const member = this.#members.get(memberId(word ?? ""));
    if (member === undefined) throw new Error(`there is no member ${word}`);
    return member;
  }

  #say(fault: RaftFault | undefined): void {
    if (fault !== undefined) this.#lines.push(`refused ${fault.code}${"reason" in fault ? ` ${fault.reason}` : ""}`);
  }

  /** Everybody named (all, without names) works, then gets what was sent, until there is nothing to do. */
  #settle(ids: readonly MemberId[]): void {
    const taking = ids.length === 0 ? [...this.#members.keys()] : ids;
    for (let isBusy = true; isBusy;) {
      isBusy = false;
      for (const id of taking) {
        const member = this.#member(String(id));
        while (this.#take(member)) {
          isBusy = true;
          while (member.writes.length > 0) this.#sync(member);
          while (member.applies.length > 0) this.#apply(member);
        }
      }
      for (const id of taking) isBusy = this.#deliver(id, undefined) || isBusy;
    }
  }

  /** Takes one Ready: messages that may leave at once do, the rest waits for the disk. */
  #take(member: Member): boolean {
    const { core, log } = member;
    const ready = core.takeReady();
    if (ready === undefined) return false;
    const { persist } = ready;
    for (const event of ready.events) {
      const text = describeEvent(event);
      if (text !== undefined) this.#lines.push(`${core.id} ${text}`);
    }
    for (const { index, context } of ready.readStates) {
      this.#lines.push(`${core.id} may read ${new TextDecoder().decode(context)} at ${index}`);
    }
    if (persist?.snapshot !== undefined) {
      log.applySnapshot(persist.snapshot);
      member.snapshot = persist.snapshot;
    }
    if (persist !== undefined && persist.entries.length > 0) {
      log.append(persist.entries);
      this.#lines.push(`${core.id} writes ${persist.entries.map(entryText).join(", ")}`);
    }
    this.#send(ready.sendNow);
    if (persist !== undefined) member.writes.push({ ready, done: persist.done });
    if (ready.committed.length > 0) member.applies.push(ready.committed);
    return true;
  }

  /** The oldest write is durable: its promises may leave. */
  #sync(member: Member): void {
    const write = member.writes.shift();
    if (write === undefined) throw new Error(`${member.core.id} has nothing to sync`);
    this.#send(write.ready.sendAfterPersist);
    if (write.done !== undefined) member.core.step(write.done);
  }

  #apply(member: Member): void {
    const { core } = member;
    const entries = member.applies.shift();
    const last = entries?.at(-1);
    if (entries === undefined || last === undefined) throw new Error(`${core.id} has nothing to apply`);
    this.#lines.push(`${core.id} applies ${entries.map(entryText).join(", ")}`);
    for (const entry of entries) {
      if (entry.kind === "normal") continue;
      core.step({ kind: "conf-change-applied", change: decodeConfChange(entry.kind, entry.data) });
    }
    member.snapshot = { index: last.index, term: last.term, confState: core.confState, data: new Uint8Array(0) };
    core.step({ kind: "applied", index: last.index });
  }

  #send(envelopes: readonly Envelope[]): void {
    for (const envelope of envelopes) {
      this.#lines.push(`${envelope.from}->${envelope.to} ${describeMessage(envelope.message)}`);
      this.#network.push(envelope);
    }
  }

  /** Hands a member what is on its way to it, from one sender or from all. */
  #deliver(to: MemberId, from: MemberId | undefined): boolean {
    const isMeant = (one: Envelope): boolean => one.to === to && (from === undefined || one.from === from);
    const arriving = this.#network.filter(isMeant);
    this.#network = this.#network.filter((one) => !isMeant(one));
    for (const { from, message } of arriving) this.#member(String(to)).core.step({ kind: "message", from, message });
    return arriving.length > 0;
  }

  #lose(to: MemberId): void {
    const before = this.#network.length;
    this.#network = this.#network.filter((one) => one.to !== to);
    this.#lines.push(`${before - this.#network.length} lost`);
  }
}

function logText(log: MemoryLog): string {
  const entries: string[] = [];
  for (let index = log.firstIndex; index <= log.lastIndex; index = (index + 1) as LogIndex) {
    entries.push(entryText(log.at(index) as Entry));
  }
  return entries.length === 0 ? `nothing after ${log.lastIndex}` : entries.join(", ");
}

function memberId(word: string): MemberId {
  if (!/^\d+$/.test(word)) throw new Error(`not a member: ${word}`);
  return BigInt(word) as MemberId;
}

const changeKinds: Readonly<Record<string, MemberChange["kind"]>> = {
  "+": "add-voter",
  "?": "add-learner",
  "-": "remove",
  "~": "update",
};

/** `+4`: voter 4; `?4`: learner 4; `-4`: without 4; `~4`: new attributes of 4. */
function parseMemberChange(word: string): MemberChange {
  const kind = changeKinds[word[0] ?? ""];
  if (kind === undefined) throw new Error(`not a change: ${word}`);
  return { kind, member: memberId(word.slice(1)) };
}

/** One change alone is a single-step change (version 1); a transition in front makes it one of version 2. */
function parseChange(words: readonly string[]): ConfChange {
  const context = new Uint8Array(0);
  const [first = ""] = words;
  if (/^(auto|implicit|explicit)$/.test(first)) {
    const changes = words.slice(1).map(parseMemberChange);
    return { version: 2, transition: first as ConfChangeTransition, changes, context };
  }
  if (first === "leave-joint") return { version: 2, transition: "auto", changes: [], context };
  return { version: 1, change: parseMemberChange(first), context };
}
