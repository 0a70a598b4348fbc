import { type MemberId, type PeerAddress, PeerError, type Term } from "@quorate/common";
import { type SnapshotSink, withCode } from "@quorate/common/internal";
import { decodeMessage, type EntryId, type Envelope, type RaftMessage } from "@quorate/raft";
import { MessageEncoder } from "@quorate/raft/internal";
import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import { electionTicks } from "./options.js";
import type { Divergence, OutcomeDigest } from "./outcomes.js";
import { messageOf, ReplicaError } from "./replica-error.js";
import { currentMembers, peerIdOf, peerOf, type MemberList } from "./member-list.js";
import type { SnapshotReader, SnapshotWriter } from "./snapshot-files.js";
import { decodeSnapshot, type StoredSnapshot } from "./storage.js";

/**
 * A pending request for the `SnapshotMutex`, which lets one member at a time take a snapshot. The member with the
 * lowest `last` snapshot index goes first. `isClaimed` is true while the member intends to go next, or is taking its
 * snapshot.
 */
export type SnapshotMutexRequest = Readonly<{ last: number; isClaimed: boolean }>;

/**
 * The status that a process returns to any peer, member or not. It is sent as JSON, so the property names are fixed.
 */
export type PeerReport = Readonly<{
  id: string;
  /** The cluster ID. Absent while the process has no data. */
  cluster?: string | undefined;
  /** The sorted names in its `members` option. */
  configured: readonly string[];
  applied: number;
  /** The member list. */
  roster: MemberList;
  /** The end of its log. */
  last: EntryId;
  /** Its running hash of the commands' results at the requested index, if it has one. */
  digest?: OutcomeDigest | undefined;
  /** Present while it waits to take a snapshot, or takes one. */
  turn?: SnapshotMutexRequest | undefined;
  /** Identifies this run of the process (its incarnation). It grows with each start. */
  epoch: number;
  /** An unresolved divergence between members that the process knows of. */
  difference?: Divergence | undefined;
  isRecovering?: boolean;
}>;

export type MemberReport = PeerReport & Readonly<{ name: string }>;

/** Versions before 0.4 report no `epoch`. All later ones speak the same protocol as 0.7.0. */
export const isTooOld = (report: PeerReport): boolean => !("epoch" in report);

export const upgradeAdvice = (name: string): string =>
  `"${name}" runs a version before 0.6.0; upgrade through 0.6.0 and 0.7.0`;

/** The callbacks through which `Peers` delivers what it receives, and reads this member's state. */
export type PeerHost = Readonly<{
  message(from: MemberId, message: RaftMessage): void;
  /** The snapshot's file is on this member's disk. */
  snapshot(from: MemberId, term: Term, snapshot: StoredSnapshot): void;
  linkLost(peer: MemberId): void;
  connectionRefused(peer: MemberId): void;
  roster(): MemberList;
  /** The changing part of this member's report, with the digest at `digestIndex`. */
  state(digestIndex: number): Omit<PeerReport, "id" | "cluster" | "configured">;
}>;

/** After "unreadable", the sender needs a new snapshot. */
export type SnapshotResult = "delivered" | "failed" | "unreadable";

/** A frame begins with the IDs of the cluster (0 while the sender has none), the sender and the receiver. */
const headerBytes = 24;
/** A report request contains the index of the wanted digest. */
const reportRequestBytes = 6;

/**
 * Sends and receives Raft messages and snapshots. The network addresses a process by its name, whereas frames carry
 * Raft IDs. A process that has lost its directory has a new ID, and so drops messages meant for its predecessor.
 */
export class Peers {
  readonly #context: Context;
  readonly #host: PeerHost;
  readonly #encoder = new MessageEncoder();
  /** Addresses of processes that `addMember` is talking to. */
  readonly #joiningPeers = new Map<string, string>();
  /** The members whose old version has been reported. */
  readonly #oldPeers = new Set<string>();

  constructor(context: Context, host: PeerHost) {
    this.#context = context;
    this.#host = host;
    context.ports.network.receive({
      message: (_, payload) => {
        const envelope = this.#decode(payload);
        if (envelope !== undefined && envelope.message.kind !== "snapshot")
          host.message(envelope.from, envelope.message);
      },
      snapshot: (_, header) => this.#receiveSnapshot(header),
      linkLost: host.linkLost,
      connectionRefused: host.connectionRefused,
      answer: async (_, request) => {
        const digestIndex = Buffer.from(request).readUIntBE(0, reportRequestBytes);
        return jsonCodec.encode(this.#report(digestIndex));
      },
    });
  }

  /** The entries of the `members` option whose names this member has never seen in its cluster. */
  get unknownPeers(): (readonly [name: string, address: string])[] {
    const roster = this.#host.roster();
    return [...this.#context.settings.addresses].filter(([name]) => !roster.some((record) => record.name === name));
  }

  /** Connects to the current members, and to processes that may become members. */
  connect(): void {
    const { settings, ports } = this.#context;
    const members = currentMembers(this.#host.roster()).map(({ name, address }) => [name, address] as const);
    const peers: PeerAddress[] = [];
    for (const [name, address] of new Map([...this.unknownPeers, ...this.#joiningPeers, ...members])) {
      if (name === settings.name) continue;
      // A member that has moved is found at its configured address.
      const addresses = new Set([address, settings.addresses.get(name) ?? address]);
      const urls = [...addresses].map((one) => `${settings.tls === undefined ? "http" : "https"}://${one}`);
      peers.push({ member: peerIdOf(name), urls });
    }
    ports.network.setPeers(peers);
  }

  /** Keeps a link to a process that is not a member yet, for as long as `work` takes. */
  async withJoiningPeer(name: string, address: string, work: () => Promise<void>): Promise<void> {
    if (this.#joiningPeers.has(name)) throw new ReplicaError("replica/membership-refused", `"${name}" is being added`);
    this.#joiningPeers.set(name, address);
    try {
      this.connect();
      await work();
    } finally {
      this.#joiningPeers.delete(name);
      this.connect();
    }
  }

  /** Requests a process's status report. @returns the report, or a message that says why there is none. */
  async requestReport(name: string, digestIndex = 0): Promise<PeerReport | string> {
    const { settings, ports } = this.#context;
    if (name === settings.name) return this.#report(digestIndex);
    const request = Buffer.alloc(reportRequestBytes);
    request.writeUIntBE(digestIndex, 0, reportRequestBytes);
    const timeoutMs = electionTicks * settings.tickMs;
    try {
      return jsonCodec.decode(await ports.network.ask(peerIdOf(name), request, { timeoutMs })) as PeerReport;
    } catch (error) {
      const fault = error instanceof PeerError ? error.fault : undefined;
      const reason = fault === undefined ? messageOf(error) : "reason" in fault ? fault.reason : "no answer";
      return `cannot reach "${name}" (${reason})`;
    }
  }

  /** @returns the reports of the other members that answer and have this cluster's data. */
  async requestMemberReports(digestIndex = 0): Promise<readonly MemberReport[]> {
    const { settings, storage } = this.#context;
    const others = currentMembers(this.#host.roster()).filter(({ name }) => name !== settings.name);
    const reports = others.map(async ({ id, name }) => {
      const report = await this.requestReport(name, digestIndex);
      const isMember = typeof report !== "string" && report.id === id && report.cluster === storage.snapshot?.cluster;
      if (!isMember) return [];
      if (isTooOld(report) && !this.#oldPeers.has(name)) {
        this.#oldPeers.add(name);
        this.#context.warn(new ReplicaError("replica/old-peer", upgradeAdvice(name)));
      }
      return [{ ...report, name }];
    });
    return (await Promise.all(reports)).flat();
  }

  /** @returns false when the message was dropped. */
  send(envelope: Envelope): boolean {
    const { kind } = envelope.message;
    // "ordered" messages keep their order. "urgent" ones, such as heartbeats and votes, may overtake them.
    const urgency = kind === "append" || kind === "append-response" || kind === "propose" ? "ordered" : "urgent";
    return this.#context.ports.network.send(peerOf(envelope.to), this.#encode(envelope), urgency);
  }

  sendSnapshot(envelope: Envelope, { file }: StoredSnapshot, done: (result: SnapshotResult) => void): void {
    const { storage, ports } = this.#context;
    let reader: SnapshotReader;
    try {
      reader = storage.files.open(file);
    } catch {
      return done("unreadable");
    }
    let failure: SnapshotResult = "failed";
    async function* chunks(): AsyncIterable<Uint8Array> {
      try {
        yield* reader.chunks();
      } catch (error) {
        failure = "unreadable";
        throw error;
      }
    }
    const header = Buffer.concat(this.#encode(envelope));
    const source = { header, sizeBytes: file.sizeBytes, chunks, close: () => reader.close() };
    ports.network.sendSnapshot(peerOf(envelope.to), source, (isDelivered) => done(isDelivered ? "delivered" : failure));
  }

  #receiveSnapshot(header: Uint8Array): SnapshotSink | undefined {
    const { from, message } = this.#decode(header) ?? {};
    if (from === undefined || message?.kind !== "snapshot") return undefined;
    const sent = decodeSnapshot(message.snapshot);
    const { storage, warn } = this.#context;
    let writer: SnapshotWriter | undefined;
    const store = async <Value>(work: (writer: SnapshotWriter) => Promise<Value> | Value): Promise<Value> => {
      try {
        writer ??= storage.files.create();
        return await work(writer);
      } catch (cause) {
        writer?.discard();
        warn(new ReplicaError("replica/snapshot-failed", "cannot store the leader's snapshot", { cause }));
        throw cause;
      }
    };
    return {
      receivedBytes: 0,
      write: (chunk) => store((writer) => writer.write(chunk)),
      abort: () => writer?.discard(),
      finish: () =>
        store(async (writer) => {
          const file = await writer.finish();
          if (file.checksum !== sent.file.checksum)
            throw withCode("replica/bad-checksum", new Error("its checksum is wrong"));
          this.#host.snapshot(from, message.term, { ...sent, file });
        }),
    };
  }

  #report(digestIndex: number): PeerReport {
    const { storage, settings } = this.#context;
    const configured = [...settings.addresses.keys()].sort();
    return { id: String(storage.id), cluster: storage.snapshot?.cluster, configured, ...this.#host.state(digestIndex) };
  }

  #cluster(): bigint {
    return BigInt(this.#context.storage.snapshot?.cluster ?? 0);
  }

  #encode({ from, to, message }: Envelope): Uint8Array[] {
    const header = Buffer.allocUnsafe(headerBytes);
    header.writeBigUInt64BE(this.#cluster(), 0);
    header.writeBigUInt64BE(from, 8);
    header.writeBigUInt64BE(to, 16);
    return [header, ...this.#encoder.encodeParts(message)];
  }

  /** @returns undefined when the frame is malformed, or is for another member or cluster. */
  #decode(frame: Uint8Array): Omit<Envelope, "to"> | undefined {
    try {
      // The frame is valid only during the call, and decoded entries are views into it.
      const bytes = Buffer.from(frame);
      const [theirs, ours] = [bytes.readBigUInt64BE(0), this.#cluster()];
      if (theirs !== ours && theirs !== 0n && ours !== 0n) return undefined;
      if (bytes.readBigUInt64BE(16) !== this.#context.storage.id) return undefined;
      return { from: bytes.readBigUInt64BE(8) as MemberId, message: decodeMessage(bytes.subarray(headerBytes)) };
    } catch {
      return undefined;
    }
  }
}
