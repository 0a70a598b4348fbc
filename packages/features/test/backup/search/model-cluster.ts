// Members that run the real continuous backup on a model of Raft and of the store.
import { restoredFromKey, restoredRevisionKey } from "@quorate/backup/internal";
import { type LogIndex, type MemberId, silentLogger, type Term } from "@quorate/common";
import { PutRequest } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { EntryField, encodeEntry } from "@quorate/state-machine";
import { SimulatedDisk, type SimulatedRandom } from "@quorate/testkit";
import { SimulatedIncarnation, accurateClock } from "@quorate/testkit/internal";
import type { BackupOptions } from "../../../src/backup/backup-context.js";
import type { BackupSource } from "../../../src/backup/backup-port.js";
import { ContinuousBackup } from "../../../src/backup/continuous-backup.js";
import type { Bucket } from "./bucket.js";
import { apply, hashAt, type State } from "./history.js";
import type { Time } from "./time.js";

export type Surroundings = Readonly<{
  time: Time;
  bucket: Bucket;
  random: SimulatedRandom;
  settings: Pick<BackupOptions, "lagMaxMs" | "baseEveryMs" | "retention" | "key">;
  /** Bases get more than one frame, so that damage at the end of one does not show at its start. */
  hasLargeBases: boolean;
  trace(line: string): void;
}>;

/** The data that a cluster starts with. Its entries are applied to `initial`. */
export type Data = Readonly<{
  initial: State;
  entries: readonly Entry[];
  isRestored?: boolean;
  isEstablished?: boolean;
  recordedEnd?: string | undefined;
}>;

type Member = {
  readonly id: MemberId;
  readonly life: SimulatedIncarnation;
  readonly state: State;
  /** Its log begins here. */
  firstIndex: number;
  /** Whom it takes for the leader. A member that is cut off keeps its belief. */
  leader: MemberId | undefined;
  isCutOff: boolean;
  backup?: ContinuousBackup;
};

export class ModelCluster {
  readonly name: string;
  readonly ids: readonly MemberId[];
  readonly state: State;
  /** The writes that were made here, and not inherited. `count` includes the inherited ones. */
  readonly made: Readonly<{ index: number; count: number; wallMs: number; atMs: number }>[] = [];
  readonly #initial: State;
  readonly #entries: Entry[] = [];
  readonly #members = new Map<MemberId, Member>();
  readonly #world: Surroundings;
  readonly #isRestored: boolean;
  /** The members whose disks record that they have been part of a timeline. */
  readonly #established: Set<MemberId>;
  /** The file "archived" of each member. */
  readonly #recordedEnds: Map<MemberId, string | undefined>;
  #startsTimeline: boolean;
  #leader: Member | undefined;
  #term: number;

  constructor(
    world: Surroundings,
    options: Readonly<{ name: string; size: number; data: Data; startsTimeline: boolean }>,
  ) {
    const { initial, entries, isRestored = false, isEstablished, recordedEnd } = options.data;
    this.name = options.name;
    this.ids = Array.from({ length: options.size }, (_, n) => BigInt(n + 1) as MemberId);
    this.#world = world;
    this.#isRestored = isRestored;
    this.#established = new Set(isEstablished ? this.ids : []);
    this.#recordedEnds = new Map(this.ids.map((id) => [id, recordedEnd]));
    this.#startsTimeline = options.startsTimeline;
    this.#initial = initial;
    this.state = structuredClone(initial);
    this.#term = entries.at(-1)?.term ?? 1;
    for (const entry of entries) this.#commit(entry);
    for (const id of this.ids) this.start(id);
    this.elect();
  }

  get leader(): MemberId | undefined {
    return this.#leader?.id;
  }

  get uploader(): ContinuousBackup | undefined {
    return this.#leader?.backup;
  }

  /** Why `backup status` fails, or undefined. */
  get failure(): string | undefined {
    const errors = [...this.#members.values()].map(({ backup }) => backup?.condition().error);
    const { baseRevision = 0n, lagUs = 0n, maxLagUs = 0n } = this.uploader?.condition() ?? {};
    return errors.find(Boolean) ?? (baseRevision === 0n ? "no base" : lagUs > maxLagUs ? "it lags" : undefined);
  }

  /** A copy of a member's disk that lacks the last `behind` entries. */
  copy(behind = 0): Data {
    const entries = this.#entries.slice(0, Math.max(0, this.#entries.length - behind));
    const recordedEnd = behind === 0 ? this.#recordedEnds.get(this.ids[0] as MemberId) : undefined;
    const isEstablished = this.#established.size > 0;
    return { initial: this.#initial, entries, isRestored: this.#isRestored, isEstablished, recordedEnd };
  }

  /** The number of writes up to an entry. */
  countAt(index: number): number {
    return this.#initial.writes.length + this.#entries.slice(0, index).filter(({ data }) => data.length > 0).length;
  }

  write(): void {
    if (this.#leader === undefined) return;
    const { random, time } = this.#world;
    const put = PutRequest.encode(PutRequest.create({ key: Buffer.from(this.name), value: random.bytes(8) }));
    this.#propose(Buffer.from(encodeEntry(EntryField.put, put, { proposer: 1, serial: random.integer(1, 2 ** 40) })));
    const { index, writes } = this.state;
    this.made.push({ index, count: writes.length, wallMs: time.wallMs(), atMs: time.monotonicMs() });
  }

  elect(id?: MemberId): void {
    const connected = [...this.#members.values()].filter(({ isCutOff }) => !isCutOff);
    this.#leader = id === undefined ? this.#world.random.pick(connected) : this.#members.get(id);
    this.#term++;
    this.#propose(new Uint8Array());
  }

  cutOff(id: MemberId, isCutOff: boolean): void {
    const member = this.#members.get(id) as Member;
    member.isCutOff = isCutOff;
    if (isCutOff && member === this.#leader) this.elect();
    this.#replicate();
  }

  /** Drops all but the last entry from every member's log. */
  compactLogs(): void {
    for (const member of this.#members.values()) member.firstIndex = Math.max(member.firstIndex, member.state.index);
  }

  /** @param isWiped it has joined again, and has a snapshot of the leader instead of a log. */
  start(id: MemberId, isWiped = false): void {
    const { time, bucket, settings } = this.#world;
    const random = this.#world.random.fork();
    const life = new SimulatedIncarnation(time, { clockFaults: accurateClock, startMs: random.integer(0, 1_000_000) });
    const { clock } = life;
    const firstIndex = isWiped ? this.state.index + 1 : 1;
    const member: Member = {
      id,
      life,
      state: structuredClone(this.state),
      firstIndex,
      leader: undefined,
      isCutOff: false,
    };
    if (isWiped) for (const files of [this.#established, this.#recordedEnds]) files.delete(id);
    const disk = new SimulatedDisk({}, { clock, random });
    disk.makeDirectory("/wal");
    const wait = (ms: number) =>
      ms === 0 && !life.isOver ? undefined : new Promise<void>((resolve) => void clock.after(ms, resolve));
    const store = bucket.open({ owner: this, random, wait });
    const log = (text: string, fields?: object) =>
      this.#world.trace(`${this.name}/${id}: ${text} ${JSON.stringify(fields)}`);
    const options = {
      ...settings,
      url: "s3://bucket",
      files: {
        read: () => this.#recordedEnds.get(id),
        write: async (_: string, text: string | undefined) => void this.#recordedEnds.set(id, text),
      },
      walDirectory: "/wal",
      minLeaseTtlSeconds: 2,
      retainedBytesMax: random.pick([500, 1 << 20]),
      startsTimeline: this.#startsTimeline,
      isEstablished: this.#established.has(id),
      onOwnTimeline: () => {
        this.#established.add(id);
        this.#startsTimeline = false;
      },
    };
    const logger = { ...silentLogger, info: log, warn: log };
    member.backup = new ContinuousBackup(this.#sourceOf(member), options, { clock, logger, disk, store });
    this.#members.set(id, member);
    this.#replicate();
    member.backup.start();
  }

  crash(...ids: readonly MemberId[]): void {
    for (const id of ids) {
      this.#members.get(id)?.life.end();
      this.#members.delete(id);
      if (id === this.leader) this.#leader = undefined;
    }
    this.#replicate();
  }

  async stop(...ids: readonly MemberId[]): Promise<void> {
    let left = ids.length;
    for (const id of ids) {
      const backup = this.#members.get(id)?.backup;
      backup?.prepareStop();
      void Promise.resolve(backup?.stop()).then(() => left--);
    }
    while (left > 0) await this.#world.time.pass(500);
    this.crash(...ids);
  }

  #propose(data: Uint8Array): void {
    this.#commit({ index: (this.state.index + 1) as LogIndex, term: this.#term as Term, kind: "normal", data });
    this.#replicate();
  }

  #commit(entry: Entry): void {
    this.#entries.push(entry);
    apply(this.state, entry);
  }

  #replicate(): void {
    for (const member of this.#members.values()) {
      if (member.isCutOff) continue;
      member.leader = this.leader;
      for (const entry of this.#entries.slice(member.state.index)) apply(member.state, entry);
      member.backup?.applied();
    }
  }

  /** It has only the parts of a member that the backup uses, hence the cast. */
  #sourceOf(member: Member): BackupSource {
    const { state, id } = member;
    const entries = this.#entries;
    const restoredTable: Record<string, string> = {
      [restoredFromKey]: "c1",
      [restoredRevisionKey]: String(this.#initial.revision),
    };
    const mvcc = {
      get applied() {
        return { index: state.index, term: entries[state.index - 1]?.term ?? 0 };
      },
      get revision() {
        return state.revision;
      },
      bucket: () => ({ get: (key: string) => (this.#isRestored ? Buffer.from(restoredTable[key] ?? "") : undefined) }),
      size: () => ({ totalBytes: 4096 }),
      hashKv: async () => ({ ...hashAt(state, state.revision), hashRevision: state.revision }),
    };
    const copy = async () => {
      const bytes = Buffer.from(JSON.stringify(state).padEnd(this.#world.hasLargeBases ? 1_100_000 : 0));
      return { revision: mvcc.revision, applied: mvcc.applied, chunks: () => [bytes], close: () => {} };
    };
    return {
      state: { cluster: 0xc1n, member: id, mvcc },
      log: {
        get firstIndex() {
          return member.firstIndex;
        },
        get lastIndex() {
          return state.index;
        },
        at: (index: number) => (index >= member.firstIndex && index <= state.index ? entries[index - 1] : undefined),
      },
      copies: { backup: copy },
      departures: { unknownThrough: 0, between: () => [] },
      leadership: {
        get leader() {
          return member.leader;
        },
        get isLeader() {
          return member.leader === id;
        },
      },
      catchUp: async () => !member.isCutOff && this.#leader !== undefined,
      sendPeerRequest: async (asked: MemberId, request: Uint8Array) => {
        const other = this.#members.get(asked);
        return member.isCutOff || other?.isCutOff ? undefined : other?.backup?.handlePeerRequest(request);
      },
    } as unknown as BackupSource;
  }
}
