import { ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import { assert, type LogIndex, type Term } from "@quorate/common";
import { decodeConfChange, type Entry, type EntryId, type MemberChange } from "@quorate/raft";
import { entryBytes } from "@quorate/raft/internal";
import { Adoption, type AdoptionSource } from "./adoption.js";
import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import { electionTicks, mebibyte } from "./options.js";
import { digestsAgree, OutcomeHasher } from "./outcomes.js";
import type { SnapshotMutex } from "./snapshot-mutex.js";
import { nextIteration } from "./ports.js";
import { decodeProposal, type Proposal } from "./proposal-codec.js";
import type { Proposals } from "./proposals.js";
import { ReplicaError } from "./replica-error.js";
import { changeMemberList, type MemberRecord, type MemberList, type MemberListChange } from "./member-list.js";
import { restoreSnapshot, takeSnapshot } from "./snapshots.js";
import type { SnapshotHeader, StoredSnapshot } from "./storage.js";

export type ApplierHost = Readonly<{
  /** This member's pending proposals, which are given their results or are told to resend. */
  proposals: Pick<Proposals, "applied" | "coveredBySnapshot" | "resend">;
  /**
   * Proposes an entry of an `Adoption`, which replaces all members' states with one member's. The proposal can be lost.
   */
  propose(data: Uint8Array): void;
  /** Makes the members take their snapshots one at a time. Without it, no snapshots are taken. */
  turn: SnapshotMutex | undefined;
  /** Entries up to here were committed before this start. */
  replayIndex: number;
  /** @param change absent when a snapshot has replaced the member list. */
  membersChanged(change?: MemberChange): void;
  /** `applied` has advanced, and the user's state machine can be read. */
  appliedAdvanced(): void;
  snapshotTaken(snapshot: StoredSnapshot): void;
}>;

/** The applier yields to the event loop after this much work. */
const yieldAfterMs = 5;
/** About what an entry takes in memory beyond its data. */
const entryOverheadBytes = 128;
const snapshotRetryTicks = 5 * electionTicks;
/**
 * A snapshot stops waiting for the `SnapshotMutex` once the log has grown by this much more, or has doubled if that is
 * more.
 */
const mutexWaitBytesMax = 64 * mebibyte;

/**
 * The only caller of the user's state machine. It applies entries, takes snapshots and restores them, one at a time.
 */
export class Applier {
  /** The member list as of `applied`. */
  roster: MemberList = [];
  /** The running hash of the commands' results, which members compare to detect divergence. */
  readonly outcomes: OutcomeHasher;
  adoption: Adoption | undefined;
  applied: EntryId = { index: 0 as LogIndex, term: 0 as Term };
  /** The size of the committed entries that wait to be applied. */
  queuedBytes = 0;
  /** True while the machine's state is incomplete. */
  isRestoring = false;
  readonly #context: Context;
  readonly #host: ApplierHost;
  readonly #id: string;
  #queue: Entry[] = [];
  #toRestore: StoredSnapshot | undefined;
  /** The membership change that may be applied next, because the log has been synced since it was committed. */
  #syncedChange: Entry | undefined;
  #bytesSinceSnapshot = 0;
  #isSnapshotRequested = false;
  /** The latest entry that belongs to an adoption. */
  #adoptionIndex = 0;
  /** True while a snapshot reads the state, so that no command may change it. */
  #isCapturing = false;
  #snapshotRetryMs = Number.NEGATIVE_INFINITY;
  /** The snapshot that is being written. */
  #saving: Promise<void> | undefined;
  /** The latest run of the apply loop, which `stop` waits for. */
  #running: Promise<void> | undefined;
  #isRunning = false;
  readonly #stopping = new AbortController();

  constructor(context: Context, host: ApplierHost) {
    this.#context = context;
    this.#host = host;
    this.outcomes = new OutcomeHasher(context.settings.machine.comparisonMethod);
    this.#id = String(context.storage.id);
  }

  /** True while a snapshot or an adoption keeps commands from being applied. */
  get isPaused(): boolean {
    return this.isRestoring || this.#isCapturing || this.adoption !== undefined;
  }

  push(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    for (const entry of entries) {
      this.#queue.push(entry);
      this.queuedBytes += entryBytes(entry);
    }
    this.#wake();
  }

  /**
   * Queues a snapshot for restoring, and drops the waiting entries. Raft already has the snapshot's configuration,
   * which they could undo.
   */
  install(snapshot: StoredSnapshot): void {
    this.#queue = [];
    this.queuedBytes = 0;
    this.#toRestore = snapshot;
    this.#wake();
  }

  requestSnapshot(): void {
    this.#isSnapshotRequested = true;
  }

  tick(): void {
    this.#wake();
  }

  /** Resolves when the machine is no longer in use. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
    await this.adoption?.stop();
    await this.#saving;
  }

  #wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#running = this.#run();
  }

  async #run(): Promise<void> {
    const { storage, ports, fail } = this.#context;
    try {
      while (!this.#stopping.signal.aborted) {
        const [next] = this.#queue;
        if (this.#toRestore !== undefined) await this.#restore(this.#toRestore);
        else if (this.adoption?.end !== undefined) await this.#endAdoption(this.adoption);
        else if (this.adoption === undefined && this.#isSnapshotDue()) await this.#startSnapshot();
        else if (next === undefined) break;
        else if (next.kind !== "normal" && next !== this.#syncedChange) {
          // With the commit index on disk, a restart cannot bring back a configuration that needs a removed member.
          await storage.sync();
          this.#syncedChange = next;
        } else {
          this.#applyUntilYield();
          if (this.#queue.length > 0) await nextIteration(ports);
        }
      }
    } catch (error) {
      fail(error);
    }
    this.#isRunning = false;
  }

  #applyUntilYield(): void {
    const { clock } = this.#context.ports;
    const endMs = clock.monotonicMs() + yieldAfterMs;
    let count = 0;
    for (const entry of this.#queue) {
      if (this.#stopping.signal.aborted || (entry.kind !== "normal" && entry !== this.#syncedChange)) break;
      this.#apply(entry);
      this.applied = entry;
      this.outcomes.advance(entry.index);
      this.#checkReplay(entry.index);
      this.queuedBytes -= entryBytes(entry);
      this.#bytesSinceSnapshot += entry.data.length + entryOverheadBytes;
      count++;
      if (clock.monotonicMs() >= endMs || this.adoption?.end !== undefined) break;
    }
    this.#queue.splice(0, count);
    if (!this.isRestoring) this.#host.appliedAdvanced();
  }

  /**
   * Warns if the replayed commands up to `index` had other results than those whose hash was stored before the restart.
   */
  #checkReplay(index: number): void {
    const { storage, warn } = this.#context;
    if (index !== storage.digest?.index) return;
    if (digestsAgree(storage.digest, this.outcomes.at(index)) !== false) return;
    const problem = `the commands up to index ${index} had other outcomes before the restart`;
    const causes = "the snapshot lacks a part of the state, or machine.apply has changed or is not deterministic";
    warn(new ReplicaError("replica/restore-differs", `${problem}: ${causes}`));
  }

  #apply(entry: Entry): void {
    if (entry.data.length === 0) return;
    const data = entry.kind === "normal" ? entry.data : decodeConfChange(entry.kind, entry.data).context;
    const proposal = decodeProposal(data);
    // `epoch` is the run of the proposer's process, and `sequence` numbers the proposals of that run. `previous` is the
    // number of the proposal that must be applied first.
    const { epoch, sequence, previous } = proposal;
    // Older versions cannot replay such an entry, so a snapshot must cover it before a rollback.
    if (proposal.isAdoption) {
      this.#adoptionIndex = entry.index;
      this.requestSnapshot();
    }
    if (proposal.isAdoption && sequence === 0) return this.#applyAdoptionStep(entry, proposal);
    // Proposals are ignored during an adoption. Their proposers resend them afterwards.
    if (this.adoption !== undefined) return;
    const record = this.roster[proposal.proposer];
    assert(record !== undefined, "a proposer is in the roster");
    const last = epoch === record.epoch ? record.sequence : 0;
    // Skip a proposal that is from an earlier incarnation, is a duplicate, or has overtaken its predecessor and will be
    // resent.
    if (epoch < record.epoch || sequence <= last || previous > last) return;
    record.epoch = epoch;
    record.sequence = sequence;
    const isOwn = this.#isOwnIncarnation(record);
    if (proposal.isAdoption) this.#beginAdoption(entry, proposal, isOwn);
    else if (entry.kind === "normal") this.#applyCommand(entry, proposal, isOwn);
    else this.#applyMembershipChange(entry, proposal, isOwn);
  }

  #applyCommand({ index }: Entry, { payload, sequence, trace: parent }: Proposal, isOwn: boolean): void {
    const { settings, ports } = this.#context;
    let command: unknown;
    try {
      command = settings.codec.decode(payload);
    } catch (cause) {
      // The proposer could decode the command, so skipping it would make this member diverge.
      throw new ReplicaError("replica/failed", `the codec cannot decode the command at index ${index}`, { cause });
    }
    const span =
      parent !== undefined && index > this.#host.replayIndex
        ? ports.tracer.startSpan("replica.apply", {}, trace.setSpanContext(ROOT_CONTEXT, parent))
        : undefined;
    let result: unknown;
    let error: ReplicaError | undefined;
    try {
      result = settings.machine.apply(command, index);
      this.outcomes.returned(settings.machine.comparedValue(result));
    } catch (cause) {
      this.outcomes.threw();
      if (isOwn) error = new ReplicaError("replica/apply-threw", "machine.apply threw", { outcome: "applied", cause });
      span?.setStatus({ code: SpanStatusCode.ERROR });
    }
    span?.setAttributes({ "raft.index": index, "replica.name": settings.name }).end();
    if (isOwn) this.#host.proposals.applied(sequence, result, error);
  }

  #applyMembershipChange({ index }: Entry, { payload, sequence }: Proposal, isOwn: boolean): void {
    const requested = jsonCodec.decode(payload) as MemberListChange;
    const change = changeMemberList(this.roster, requested);
    // A string in `change` is the reason for a rejection. `resolvedAt` marks earlier divergences as resolved, unless
    // the entry asks to keep them with `keepsDifference`.
    if ("resetsOutcomes" in requested && typeof change !== "string") {
      this.outcomes.reset(index);
      if (requested.keepsDifference !== true) this.outcomes.resolvedAt = index;
    }
    const rejection = typeof change === "string" ? new ReplicaError("replica/membership-refused", change) : undefined;
    if (isOwn) this.#host.proposals.applied(sequence, undefined, rejection);
    if (typeof change !== "string") this.#host.membersChanged(change);
  }

  #beginAdoption({ index }: Entry, { payload, sequence }: Proposal, isOwn: boolean): void {
    const source = jsonCodec.decode(payload) as AdoptionSource;
    this.adoption = new Adoption(this.#context, { index, source }, this.#host.propose);
    this.adoption.start(this.#saving);
    if (isOwn) this.#host.proposals.applied(sequence, this.adoption, undefined);
  }

  #applyAdoptionStep({ index }: Entry, { payload }: Proposal): void {
    this.adoption?.apply(payload);
    if (this.adoption?.end?.kind !== "finish") return;
    this.isRestoring = true;
    this.outcomes.reset(index);
    this.outcomes.resolvedAt = index;
  }

  /** An adopted state becomes this member's snapshot, and is restored like any other. */
  async #endAdoption(adoption: Adoption): Promise<void> {
    await adoption.stop();
    if (adoption.end?.kind !== "finish") return this.#leaveAdoption();
    await this.#saving;
    const snapshot = { ...this.#snapshotHeader(), summary: adoption.end.summary, file: await adoption.writeFile() };
    if (this.#toRestore !== undefined || this.#stopping.signal.aborted)
      return this.#context.storage.files.remove(snapshot.file.name);
    this.#isSnapshotRequested = false;
    this.#host.snapshotTaken(snapshot);
    this.#toRestore = snapshot;
  }

  #leaveAdoption(): void {
    this.adoption = undefined;
    this.#host.proposals.resend();
  }

  /**
   * Whether the record belongs to this member's current incarnation (this run of its process), so that its `sequence`
   * counts this process's proposals.
   */
  #isOwnIncarnation(record: MemberRecord): boolean {
    const { storage, settings } = this.#context;
    if (record.id !== this.#id) return false;
    if (record.epoch <= storage.epoch) return record.epoch === storage.epoch;
    throw new ReplicaError("replica/data-lost", `${settings.directory} is an outdated copy; replace this member`);
  }

  async #restore(snapshot: StoredSnapshot): Promise<void> {
    this.#toRestore = undefined;
    await this.adoption?.stop();
    await this.#saving;
    this.#host.turn?.release();
    await this.#context.storage.sync();
    // A newer snapshot may have replaced this one and its file.
    if (this.#toRestore !== undefined || this.#stopping.signal.aborted) return;
    this.roster = structuredClone(snapshot.roster);
    this.#host.membersChanged();
    this.isRestoring = true;
    await restoreSnapshot(this.#context, snapshot, this.#stopping.signal);
    this.isRestoring = false;
    if (this.adoption !== undefined) this.#leaveAdoption();
    this.applied = snapshot;
    this.outcomes.reset(snapshot.index, snapshot.outcomes);
    this.#checkReplay(snapshot.index);
    this.#bytesSinceSnapshot = 0;
    const own = this.roster.find((record) => this.#isOwnIncarnation(record));
    if (own !== undefined) this.#host.proposals.coveredBySnapshot(own.sequence);
    this.#host.appliedAdvanced();
  }

  #isSnapshotDue(): boolean {
    const { storage, settings, ports } = this.#context;
    const { turn } = this.#host;
    if (turn === undefined || storage.snapshot === undefined || this.#saving !== undefined) return false;
    // Waiting for the size of the last snapshot keeps the cost of snapshots proportional to that of the log.
    const dueBytes = Math.max(settings.snapshotAfterBytes, storage.snapshot.file.sizeBytes);
    const excessBytes = this.#bytesSinceSnapshot - dueBytes;
    if ((excessBytes < 0 && !this.#isSnapshotRequested) || ports.clock.monotonicMs() < this.#snapshotRetryMs)
      return false;
    return turn.acquire() || excessBytes >= Math.max(dueBytes, mutexWaitBytesMax);
  }

  /** Resolves as soon as commands can no longer affect the snapshot. */
  async #startSnapshot(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#saving = this.#save(resolve)
      .catch(this.#context.fail)
      .finally(() => {
        this.#saving = undefined;
        this.#host.turn?.release();
        resolve();
      });
    this.#isCapturing = true;
    await promise;
    this.#isCapturing = false;
  }

  #snapshotHeader(): SnapshotHeader {
    const { index, term } = this.applied;
    const { cluster } = this.#context.storage.snapshot as StoredSnapshot;
    return { index, term, cluster, roster: structuredClone(this.roster), outcomes: this.outcomes.save() };
  }

  /** Takes a snapshot. `captured` is called once commands can no longer affect it. */
  async #save(captured: () => void): Promise<void> {
    const { storage, settings, ports, warn } = this.#context;
    const { signal } = this.#stopping;
    const header = this.#snapshotHeader();
    const coveredBytes = this.#bytesSinceSnapshot;
    let snapshot: StoredSnapshot;
    try {
      snapshot = await takeSnapshot(this.#context, header, { signal, captured });
    } catch (cause) {
      if (signal.aborted) return;
      this.#snapshotRetryMs = ports.clock.monotonicMs() + snapshotRetryTicks * settings.tickMs;
      warn(new ReplicaError("replica/snapshot-failed", "cannot take a snapshot, so the log keeps growing", { cause }));
      return;
    }
    this.#isSnapshotRequested = header.index < this.#adoptionIndex;
    this.#bytesSinceSnapshot -= coveredBytes;
    const isOutdated = header.index < (storage.snapshot as StoredSnapshot).index;
    if (signal.aborted || isOutdated) storage.files.remove(snapshot.file.name);
    else this.#host.snapshotTaken(snapshot);
  }
}
