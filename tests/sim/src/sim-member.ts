import type { Change, Committed } from "@quorate/mvcc";
import { join } from "node:path";
import { assert, type ClusterId, type MemberId, type PeerReceiver, silentLogger, silentMeter } from "@quorate/common";
import {
  EntryField,
  type InitialMember,
  type MemberOptions,
  type OpenPorts,
  openMember,
  noopObserver,
} from "@quorate/server";
import { type Runtime, simulatedOptions } from "@quorate/server/internal";
import type { MemberWorld, SimulatedProcess } from "@quorate/testkit";
import { GrpcServices, type ServerStreamHandler, type StreamHandler, type UnaryHandler } from "@quorate/transport";
import type { SimStream, SimUnary } from "./call.js";
import type { Setting } from "./plan.js";
import type { SimRuntimes } from "./sim-runtime.js";
import { SimTracer } from "./sim-tracer.js";
import type { Trace } from "./trace.js";
import type { Truth } from "./truth.js";

export const clusterId = 0xfeed_0000_0000_cafen as ClusterId;

/** What watches over members. `removed` is told when one knows that it has been removed from the cluster. */
export type MemberWitness = Readonly<{
  truth: Truth;
  trace: Trace;
  nowMs: () => number;
  removed: (member: MemberId) => void;
  /** Somebody who has been removed speaks: as on the real network it is told so, and not listened to. */
  turnedAway: (member: MemberId) => void;
}>;

type StartedMember = Awaited<ReturnType<typeof openMember>>;

/** How a process ends that starts itself again. */
export class RestartForRepair extends Error {}

/** The process of one member, as the simulation handles it. */
export class SimMember implements SimulatedProcess {
  readonly member: StartedMember;
  /** Present if unary calls are traced. */
  tracer: SimTracer | undefined;
  isStopping = false;
  readonly #services = new GrpcServices({ borrowsMessages: true });
  /** Those that are open, or whose client has not read everything yet. */
  readonly #calls: Set<SimUnary | SimStream>;

  #runtime: Runtime | undefined;
  readonly #isDatabaseFull: () => boolean;
  /** Present if slow and failed calls are kept for `trace`. */
  #recordingClock: MemberWorld["clock"] | undefined;

  private constructor(member: StartedMember, calls: Set<SimUnary | SimStream>, isDatabaseFull: () => boolean) {
    this.#calls = calls;
    this.#isDatabaseFull = isDatabaseFull;
    this.member = member;
    member.register(this.#services);
  }

  /** @param ports take the place of the usual ones. */
  static async open(
    world: MemberWorld,
    options: Partial<MemberOptions>,
    witness: MemberWitness,
    { memory, ...ports }: Partial<OpenPorts> & { memory?: ReturnType<SimRuntimes["start"]> | undefined } = {},
  ): Promise<SimMember> {
    const { member: id, network, directory } = world;
    const { truth, trace, nowMs } = witness;
    let member: StartedMember | undefined;
    let field = 0;
    /** Of a large entry. Those of its last attempt come last. */
    const parts: Change[] = [];
    const changed = (committed: Committed): void =>
      truth.changed(id, committed, { atMs: nowMs(), isExpiry: field === EntryField.leaseWork });
    let hasWriteFailed = false;
    const calls = new Set<SimUnary | SimStream>();
    const isRemoved = (other: MemberId): boolean => member?.state.membership.shouldDisconnect(other) === true;
    if (!world.disk.exists("/wal")) world.disk.makeDirectory("/wal");
    member = await openMember(
      { ...memberDefaults, ...options, databasePath: join(directory, "db") },
      {
        ...world,
        network: {
          ...network,
          receive: (receiver) => network.receive(guarded(id, receiver, { ...witness, isRemoved })),
        },
        scheduleWrite: (run, fail) => {
          hasWriteFailed = false;
          world.scheduleWrite(run, (error) => {
            hasWriteFailed = true;
            fail(error);
          });
        },
        memoryGauge: {
          pressure: () => memory?.pressure() ?? "none",
          unsentBytes: () => [...calls].reduce((sum, { queuedBytes }) => sum + queuedBytes, 0),
          allocated: (bytes) => memory?.runtime.guard.allocated(bytes),
          receivingSnapshot: () => memory?.runtime.receivingSnapshot(),
        },
        restart: (cause) => world.fatal(new RestartForRepair(`restart for a repair: ${cause.message}`)),
        passwords: plainPasswords,
        logger: {
          ...silentLogger,
          // Only this line tells the hash of every compaction. One that overlaps another, or is resumed, takes none.
          info: (message, fields) => {
            if (message !== "finished scheduled compaction" || typeof fields?.hash !== "number") return;
            const [what, hash] = [`the compaction to ${fields["compact-revision"]}`, fields.hash];
            // A store whose logger has thrown could not be closed. The run reports the rejection.
            void Promise.resolve().then(() => truth.hashed(id, what, hash));
          },
        },
        meter: silentMeter,
        observe: {
          ...noopObserver,
          committed: (entries) => truth.committed(id, entries),
          applied: (entryField) => {
            field = entryField;
          },
          changed,
          changedPart: (changes) => parts.push(...changes),
          changedLarge: ({ revision, changeCount }) =>
            changed({ revision, changes: parts.splice(0).slice(-changeCount) }),
          leaderChanged: ({ isLeader }) => {
            if (!isLeader || member === undefined) return;
            const { term } = member.core.raftStatus();
            truth.leads(id, term);
            truth.elected.push({ leader: id, atMs: nowMs() });
            trace.note(nowMs(), `${id} leads in term ${term}`);
          },
        },
        ...ports,
      },
    );
    void member.removed.then(() => witness.removed(id));
    const process = new SimMember(member, calls, () => hasWriteFailed);
    process.#runtime = memory?.runtime;
    memory?.runtime.opened(member.state.mvcc);
    if (options.slowRequestMs !== undefined) process.#recordingClock = world.clock;
    if (ports.tracer instanceof SimTracer) process.tracer = ports.tracer;
    return process;
  }

  databaseMark(): { flushed: number; durable: number } {
    const { mvcc } = this.member.state;
    return { flushed: mvcc.flushed.index, durable: mvcc.durable.index };
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    this.member.endStreams();
    await this.member.transferLeadership();
    this.#runtime?.stop();
    await this.member.stop();
    const { flushed, durable } = this.databaseMark();
    assert(
      durable === flushed || this.#isDatabaseFull(),
      "an orderly end leaves the database durable, if it has space",
    );
  }

  abandon(): Promise<void> {
    for (const call of this.#calls) call.drop();
    return this.member.state.mvcc.close();
  }

  /** Hands a unary call to its handler. */
  unary(call: SimUnary, message: Uint8Array): void {
    call.span = this.tracer?.startSpan(call.path);
    const clock = this.#recordingClock;
    const { api } = this.member;
    const startMs = clock?.monotonicMs() ?? 0;
    call.onEnded = ({ code }) => {
      if (clock !== undefined) api.recorder.onCallEnded(call, code, startMs, clock.monotonicMs());
      if (code !== 0) api.abandon(call);
    };
    (this.#handlerOf(call.path) as UnaryHandler)(call, message);
    this.#remember(call);
  }

  /** The client of a unary call has given up. */
  cancel(call: SimUnary): void {
    const wasOver = call.isOver;
    call.cancel();
    if (!wasOver) this.member.api.abandon(call);
  }

  /** Opens a stream. @param request the only one of a server stream. */
  stream(call: SimStream, request: Uint8Array | undefined): void {
    const handler = this.#handlerOf(call.path);
    if (request === undefined) (handler as StreamHandler)(call);
    else (handler as ServerStreamHandler)(call, request);
    this.#remember(call);
  }

  #remember(call: SimUnary | SimStream): void {
    for (const known of this.#calls) if (known.isOver && known.queuedBytes === 0) this.#calls.delete(known);
    this.#calls.add(call);
  }

  #handlerOf(path: string): unknown {
    const route = this.#services.find(path);
    if (!("handler" in route)) throw new Error(`no such method: ${path}`);
    return route.handler;
  }
}

/** What members of one run have in common. */
export function memberOptions(
  setting: Setting,
  member: MemberId,
  initialMembers: readonly MemberId[],
): Partial<MemberOptions> {
  return {
    name: `m${member}`,
    identity: { member, cluster: clusterId },
    initialMembers: initialMembers.map(initialMember),
    clientURLs: [`http://10.0.0.${member}:2379`],
    snapshotCount: setting.snapshotCount,
    masksFaults: setting.masksFaults ?? true,
    catchUpEntries: setting.catchUpEntries,
    messageBytesMax: setting.messageBytesMax,
    writeBufferBytesMax: setting.headBytesMax,
    ...(setting.hasMaintenance === true && {
      slowRequestMs: 300,
      maintenance: setting.hasCorruption ? undefined : maintenance,
    }),
    integrity:
      setting.hasCorruption === true ? { scrubIntervalMs: 4000, isAutoRepairOn: true, repairsMax: 100 } : undefined,
  };
}

const maintenance = {
  autoCompaction: { mode: "off" },
  corruptCheckMs: 7000,
  compactHashCheckMs: 3000,
  downgradeCheckMs: 5000,
} as const;

/** Bcrypt takes real time, of which there is none here. */
const plainPasswords = {
  hash: async (password: string) => `hash of ${password}`,
  matches: async (password: string, hash: string) => hash === `hash of ${password}`,
};

const initialMember = (id: MemberId): InitialMember => ({ id, name: `m${id}`, peerURLs: [`http://10.0.0.${id}:2380`] });

const memberDefaults: Omit<MemberOptions, "databasePath"> = {
  ...simulatedOptions,
  name: "",
  identity: { member: 0n as MemberId, cluster: clusterId },
  initialMembers: [],
  clientURLs: [],
  segmentsKept: 0,
  segmentBytesMax: 16_384,
  slowApplyMs: 1_000_000,
  compactionBatchLimit: 5,
  auth: { authenticatesByCertificate: true },
};

/** Notes each frame that arrives, so that the trace of a run is that of all its bytes, and turns away who has been removed. */
export function guarded(
  to: MemberId,
  receiver: PeerReceiver,
  watch: MemberWitness & { isRemoved: (member: MemberId) => boolean },
): PeerReceiver {
  return {
    capabilities: receiver.capabilities,
    message: (from, payload) => {
      watch.trace.bytes(watch.nowMs(), `${from}>${to}`, payload);
      if (watch.isRemoved(from)) watch.turnedAway(from);
      else receiver.message(from, payload);
    },
    linkLost: (member) => receiver.linkLost(member),
    connectionRefused: (member) => receiver.connectionRefused?.(member),
    snapshot: (from, header, sizeBytes) => {
      watch.trace.note(watch.nowMs(), `${from} sends ${to} a snapshot`);
      watch.truth.snapshotAtMs.set(to, watch.nowMs());
      return watch.isRemoved(from) ? undefined : receiver.snapshot(from, header, sizeBytes);
    },
    answer: (from, request) => receiver.answer(from, request),
  };
}
