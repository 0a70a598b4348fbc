import type { Timer } from "@quorate/common";
import { formatGoDuration, withCode } from "@quorate/common/internal";
import type { MvccOptions, MvccPorts } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import * as rules from "./rules.js";
import { findShortage } from "./space.js";

/** One use of the database file, such as a read, a copy or a compaction, from its request until its release. */
export type FileUse = rules.UseDescriptor &
  Readonly<{
    /** The client on whose behalf the file is used. The log and the `diagnose` command name it. */
    client?: string | undefined;
    /** The value of `FileOwner.delayed` when the work was requested, if that was before its first call to the owner. */
    since?: Delayed;
    /** For a watcher: how long its client has read nothing. */
    stalledMs?: (() => number) | undefined;
    /**
     * `cancel` demands that the use end soon. `applyPressure` asks a slow client's use to spill to a file, or to end. Both may
     * be called repeatedly.
     */
    cancel?(error: Error): void;
    applyPressure?(pressure: "spill" | "end"): void;
  }>;

/** A grace period, during which lagging watchers may still read the history that one compaction removes. */
export type GracePeriod = Readonly<{
  /** @returns a predicate that tells whether a watcher with this lag may continue now. */
  decide(): (lag: rules.Lag) => boolean;
  /** Names the client that causes the delay, for the log and for `diagnose`. */
  attribute(client: string | undefined): void;
  release(): void;
}>;

/**
 * Cumulative counters: how long copies and clients have delayed maintenance, and how much the database has grown
 * meanwhile.
 */
type Delayed = Readonly<{ ms: number; bytes: number }>;
/**
 * A waiting use. `since` is the value of `delayed` when it was requested, and `blockers` are the uses that it waits
 * for. `logged` has the client that the last log line about the wait named.
 */
type Request = { since: Delayed; blockers: readonly FileUse[]; blockedAtMs: number; logged?: Pick<FileUse, "client"> };

/** A client that has delayed maintenance. `atMs` is when it last did. */
type SlowClient = Readonly<{ client: string; delayMs: number; atMs: number }>;

/** `fileBytes` includes the write buffer. `wake` makes waiting tasks call `mayRun` again. */
type OwnedStore = Readonly<{
  usedBytes(): number;
  fileBytes(): number;
  wake(): void;
  /** Whether a request or a defragmentation waits for a compaction to this revision or a later one. */
  isAwaited(revision: number): boolean;
}>;
type Options = Pick<MvccOptions, "path" | "quotaBytes" | "conversionBytesMax" | "copyThreads">;
type Ports = Pick<MvccPorts, "clock" | "logger"> & Readonly<{ measureFreeBytes(): Promise<number | undefined> }>;

/** While anyone waits or has a temporary file, delays and free space are checked this often. */
const reviewMs = 250;

/**
 * The lock manager for the database file. Readers, copies, scrubs (verifications of the whole file), compactions and
 * defragmentations conflict over its rows, over disk space and over threads. This class tracks the holders and waiters,
 * applies the decisions of `rules.ts`, and bounds how long slow clients can delay maintenance. It outlives the
 * installation of a snapshot.
 */
export class FileOwner {
  slowClient: SlowClient | undefined;
  /** The options of these names, which the server changes with its quota. */
  limits: Readonly<{ quotaBytes: number; conversionBytesMax: number }>;
  readonly #options: Options;
  readonly #ports: Ports;
  readonly #holders = new Set<FileUse>();
  readonly #queue = new Map<FileUse, Request>();
  readonly #cancelled = new WeakSet<FileUse>();
  #store: OwnedStore | undefined;
  /** Resolved and replaced whenever the waiters of `acquire` should be decided again. */
  #change = Promise.withResolvers<void>();
  #timer: Timer | undefined;
  #isMeasuring = false;
  #delayed: Delayed = { ms: 0, bytes: 0 };
  /** A baseline for `#delayed`. Delay that accrued before it no longer counts. */
  #delayBaseline = this.#delayed;
  /** The time and the used bytes at the last count, while maintenance is being delayed. */
  #lastSample: Delayed | undefined;

  constructor(options: Options, ports: Ports) {
    const { quotaBytes = Infinity, conversionBytesMax = Infinity } = options;
    this.limits = { quotaBytes, conversionBytesMax };
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * Switches to another store after the previous one has stopped. Of that store's uses, only temporary files remain.
   */
  attach(store: OwnedStore | undefined): void {
    for (const fileUse of this.fileUses) {
      if (!rules.isTemporaryFile(fileUse) && !this.#holders.delete(fileUse)) this.#queue.delete(fileUse);
    }
    this.#store = store;
    this.#timer?.cancel();
    this.#timer = this.#lastSample = undefined;
    this.#updateDelay();
  }

  get fileUses(): FileUse[] {
    return [...this.#holders, ...this.#queue.keys()];
  }

  get delayed(): Delayed {
    return this.#delayed;
  }

  readonly hasSpareThread = (): boolean => rules.hasSpareThread([...this.#holders], this.#options.copyThreads);

  /**
   * Registers a holder without a conflict check: a reader, or a rewrite that `mayRun` has allowed. @returns the
   * function that releases it.
   */
  hold(fileUse: FileUse): () => void {
    this.#holders.add(fileUse);
    return () => this.release(fileUse);
  }

  /**
   * Starts the grace period of a compaction that is being applied. Its hold has no `purpose`, so that a paused watcher
   * does not use up the delay that other clients' snapshots and responses may cause.
   */
  beginGracePeriod(revision: number): GracePeriod {
    const [{ clock }, { quotaBytes }] = [this.#ports, this.limits];
    const usedBytes = (): number => this.#store?.usedBytes() ?? 0;
    const [beganMs, beganBytes] = [clock.monotonicMs(), usedBytes()];
    const fileUse: FileUse = { kind: "reader", revision: revision - 1 };
    return {
      decide: () => {
        const removal = {
          ms: clock.monotonicMs() - beganMs,
          growth: (usedBytes() - beganBytes) / rules.growthBytesMax(beganBytes, quotaBytes),
          isAwaited: this.#store?.isAwaited(revision) === true,
          usedQuotaShare: usedBytes() / quotaBytes,
        };
        return (lag) => rules.isWithinGracePeriod(lag, removal);
      },
      attribute: (client) => void Object.assign(fileUse, { client }),
      release: this.hold(fileUse),
    };
  }

  /** Sliced work calls this before each slice. The request keeps its position in the queue until it is released. */
  mayRun(fileUse: FileUse): boolean {
    return this.#decide(fileUse, undefined).action === "start";
  }

  /** Resolves when the use is granted. @throws MvccError "mvcc/no-space" if it is rejected; the signal's reason. */
  async acquire(fileUse: FileUse, signal: AbortSignal): Promise<void> {
    signal.addEventListener("abort", this.#notify);
    try {
      for (let freedBytes = 0; ;) {
        signal.throwIfAborted();
        let { promise: changed } = this.#change;
        let decision = this.#decide(fileUse, undefined);
        if (decision.action === "start" && rules.isTemporaryFile(fileUse)) {
          // The measurement may not show the space of removed files yet.
          const freeBytes = Math.max(freedBytes, (await this.#ports.measureFreeBytes()) ?? Infinity);
          signal.throwIfAborted();
          changed = this.#change.promise;
          decision = this.#decide(fileUse, freeBytes);
          if (decision.action === "cancel")
            freedBytes ||= freeBytes + rules.bytesOf(decision.others.filter((one) => one.isWritten));
        }
        if (decision.action === "refuse") throw this.#noSpace(decision.reason);
        if (decision.action === "start") return void this.#holders.add(fileUse);
        await changed;
      }
    } finally {
      signal.removeEventListener("abort", this.#notify);
      this.#queue.delete(fileUse);
      this.#notify();
      this.#updateDelay();
    }
  }

  /** Marks a holder's temporary file as complete, so that it holds only disk space from now on. */
  written(fileUse: FileUse, bytes = fileUse.bytes): void {
    Object.assign(fileUse, { isWritten: true, bytes });
    this.#notify();
    this.#store?.wake();
  }

  /** Calling it again does nothing. */
  release(fileUse: FileUse): void {
    if (!this.#holders.delete(fileUse) && !this.#queue.delete(fileUse)) return;
    if (fileUse.kind !== "reader") this.#notify();
    this.#store?.wake();
  }

  /** Whether the next copy or rewrite fits without the space of a removed copy of this size. */
  async hasSpaceBeside(bytes: number): Promise<boolean> {
    const nextBytes = Math.max(bytes, this.#store?.usedBytes() ?? 0);
    return findShortage("copy", nextBytes, await this.#ports.measureFreeBytes()) === undefined;
  }

  /**
   * @throws MvccError "mvcc/no-space" if a copy for a peer would not fit, even after all other temporary files were
   * removed.
   */
  async checkSpaceForPeer(bytes: number): Promise<void> {
    const takenBytes = rules.bytesOf([...this.#holders].filter(rules.takesSpace));
    const shortage = findShortage("copy", bytes, ((await this.#ports.measureFreeBytes()) ?? Infinity) + takenBytes);
    if (shortage !== undefined) throw this.#noSpace(shortage);
  }

  #decide(fileUse: FileUse, freeBytes: number | undefined): rules.Decision<FileUse> {
    const request = this.#queue.get(fileUse) ?? { since: fileUse.since ?? this.#delayed, blockers: [], blockedAtMs: 0 };
    this.#queue.set(fileUse, request);
    const queue = Array.from(this.#queue, ([use, { since, blockers }]) => ({
      use,
      isBlocked: blockers.length > 0,
      delay: this.#delaySince(since),
    }));
    const { copyThreads: threadsMax } = this.#options;
    const decision = rules.decide(fileUse, { holders: [...this.#holders], queue, freeBytes, threadsMax });
    if (request.blockers.length === 0) request.blockedAtMs = this.#ports.clock.monotonicMs();
    else if (decision.action === "start" && fileUse.kind === "defragmentation") this.#notify();
    request.blockers = decision.others;
    if (decision.action === "cancel") for (const other of decision.others) this.#cancel(other, decision.reason);
    this.#updateDelay();
    return decision;
  }

  readonly #notify = (): void => {
    this.#change.resolve();
    this.#change = Promise.withResolvers();
  };

  /** Counts the delay up to now, and keeps the reviews going while they are needed. */
  #updateDelay(): void {
    if (this.#store === undefined) return;
    const [last, now] = [this.#lastSample, { ms: this.#ports.clock.monotonicMs(), bytes: this.#store.usedBytes() }];
    const { ms, bytes } = this.#delayed;
    if (last !== undefined)
      this.#delayed = { ms: ms + now.ms - last.ms, bytes: bytes + Math.max(0, now.bytes - last.bytes) };
    const waits = this.#waits();
    // Only a use on behalf of a client, a peer or a backup has a `purpose`. Waiting for the member's own work does not
    // count.
    const isDelaying = waits.some((one) => rules.isMaintenance(one.fileUse) && one.blockers.some((use) => use.purpose));
    this.#lastSample = isDelaying ? now : undefined;
    if (waits.length > 0 || this.#usesSpace()) this.#timer ??= this.#ports.clock.after(reviewMs, () => this.#review());
  }

  /** The periodic check of all waits. It logs the long ones, and makes slow clients that cause them spill or end. */
  #review(): void {
    this.#timer = undefined;
    this.#store?.wake();
    this.#updateDelay();
    const atMs = this.#ports.clock.monotonicMs();
    for (const { fileUse, request, blockers } of this.#waits()) {
      const [isMaintenance, waitedMs] = [rules.isMaintenance(fileUse), atMs - request.blockedAtMs];
      const delay = isMaintenance ? this.#delaySince(request.since) : { ms: waitedMs, growth: 0 };
      const isAwaited = fileUse.kind === "compaction" && this.#store?.isAwaited(fileUse.revision ?? 0) === true;
      const pressureOn = (one: FileUse) =>
        rules.blocksRemoval(one.stalledMs?.() ?? 0, isAwaited) ? "end" : rules.pressureOn(one, delay);
      const pressured = blockers.filter((one) => one.applyPressure && pressureOn(one));
      if (waitedMs < rules.spillAfterMs && pressured.length === 0) continue;
      const holder = [...pressured, ...blockers].find(({ client }) => client !== undefined) ?? (blockers[0] as FileUse);
      const { client, purpose } = holder;
      if (client !== undefined && isMaintenance) this.slowClient = { client, delayMs: waitedMs, atMs };
      if (request.logged === undefined || (client !== undefined && client !== request.logged.client)) {
        const fields = {
          waiter: fileUse.kind,
          holder: holder.kind,
          purpose,
          client,
          waited: formatGoDuration(waitedMs),
        };
        this.#ports.logger[client === undefined ? "info" : "warn"](
          `a ${fileUse.kind} waits for the database file`,
          fields,
        );
        request.logged = { client };
      }
      for (const one of pressured) if (this.#holders.has(one)) one.applyPressure?.(pressureOn(one) ?? "spill");
      // Maintenance that cannot finish, as on a full disk, must not hold up every later snapshot.
      if (fileUse.purpose && rules.isMaintenance(holder) && waitedMs >= rules.maintenancePriorityMsMax)
        this.#delayBaseline = this.#delayed;
    }
    this.#notify();
    if (!this.#isMeasuring && this.#usesSpace()) void this.#reviewSpace();
  }

  /** Cancels one holder if the disk is nearly full. */
  async #reviewSpace(): Promise<void> {
    this.#isMeasuring = true;
    const freeBytes = (await this.#ports.measureFreeBytes()) ?? Infinity;
    this.#isMeasuring = false;
    const evicted = this.#store && rules.findEvicted([...this.#holders], freeBytes, this.#store.fileBytes());
    if (evicted !== undefined) this.#cancel(evicted, "the disk is nearly full");
  }

  #usesSpace(): boolean {
    return [...this.#holders].some((one) => one.kind === "live" || rules.isTemporaryFile(one));
  }

  /** The queued requests that are still blocked, each with the uses that block it. */
  #waits(): { fileUse: FileUse; request: Request; blockers: FileUse[] }[] {
    const isActive = (one: FileUse): boolean => this.#queue.has(one) || (this.#holders.has(one) && !one.isWritten);
    const all = Array.from(this.#queue, ([fileUse, request]) => ({
      fileUse,
      request,
      blockers: request.blockers.filter(isActive),
    }));
    return all.filter(({ blockers }) => blockers.length > 0);
  }

  #delaySince(since: Delayed): rules.Delay {
    const added = (part: keyof Delayed): number =>
      this.#delayed[part] - Math.max(since[part], this.#delayBaseline[part]);
    const bytesMax = rules.growthBytesMax(this.#store?.usedBytes() ?? 0, this.limits.quotaBytes);
    return { ms: added("ms"), growth: added("bytes") / bytesMax };
  }

  #cancel(fileUse: FileUse, cause: string): void {
    const { kind, purpose, client } = fileUse;
    const error =
      cause === rules.noThreadReason
        ? withCode("mvcc/copy-cancelled", new Error(`another member needs a copy of the database, and ${cause}`))
        : this.#noSpace(`the copy was given up to free its space, because ${cause}`);
    if (!this.#cancelled.has(fileUse) && kind !== "compaction-rewrite") {
      const what = error instanceof MvccError ? "a copy of the database to free its space" : `a ${kind} for a peer`;
      this.#ports.logger.warn(`gave up ${what}`, { kind, purpose, client, cause });
    }
    this.#cancelled.add(fileUse);
    fileUse.cancel?.(error);
  }

  #noSpace(reason: string): MvccError {
    return new MvccError({ code: "mvcc/no-space", path: this.#options.path, reason });
  }
}
