import type { Clock, Logger, Revision, SpanContext, Tracer } from "@quorate/common";
import { formatGoDuration, messageOf, toError } from "@quorate/common/internal";
import type {
  ApplyProgress,
  CoreObserver,
  PendingRequests,
  RequestOwner,
  ResponseHeaders,
  Turn,
} from "@quorate/core/contract";
import type { ApiStateReporter, Leadership, ReadIndexQueue, WaitingRead } from "@quorate/core/lead";
import { startChildSpan } from "@quorate/core/tracing";
import { MvccError } from "@quorate/mvcc";
import { AlarmType, HashKVResponse } from "@quorate/proto";
import { type MemberState, MessageBuilder, requestedRevision } from "@quorate/state-machine";
import { encodeStatus } from "./status.js";
import { ClientSnapshot } from "./client-snapshot.js";
import { SnapshotCopies, type SnapshotFormat } from "./snapshot-copies.js";

/** The HashKV of an empty history: the CRC-32C of etcd's bucket name, "key". */
const emptyHash = 1_084_519_789;
/** A defragmentation waits this long for its member to catch up, and then proceeds, so that it needs no quorum. */
const catchUpMsMax = 2000;

type MaintenanceDependencies = Readonly<{
  state: MemberState;
  live: Readonly<{ reportedQuotaBytes: number }>;
  progress: ApplyProgress;
  requests: PendingRequests;
  headers: ResponseHeaders;
  leadership: Leadership;
  apiStateReporter: ApiStateReporter;
  readIndexQueue: ReadIndexQueue;
}>;
type Options = Readonly<{
  version: string;
  storageVersion: string;
  memory?: { limitBytes?: number } | undefined;
}>;

/**
 * Serves the Maintenance RPCs: status, hashes, snapshots and defragmentation. The store does the long work in the
 * background. This class only starts it and sends the response. A `serial` identifies a request at this member.
 */
export class MaintenanceJobs implements RequestOwner {
  readonly #dependencies: MaintenanceDependencies;
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Runs a callback in a later iteration of the event loop. */
  readonly #turn: Turn;
  readonly #tracer: Tracer | undefined;
  /** Receives the start and the duration of each job, for the metrics. */
  readonly #observe: CoreObserver;
  readonly #fatal: (error: Error) => void;
  /** The snapshots by request serial: one that is being sent, or the controller of one whose copy is being made. */
  readonly #snapshots = new Map<number, ClientSnapshot | AbortController>();
  readonly #copies: SnapshotCopies;
  #isStopped = false;

  constructor(
    dependencies: MaintenanceDependencies,
    options: Options,
    ports: {
      clock: Clock;
      logger: Logger;
      turn: Turn;
      tracer?: Tracer | undefined;
      observe: CoreObserver;
      fatal: (error: Error) => void;
    },
  ) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#copies = new SnapshotCopies(dependencies, options);
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#turn = ports.turn;
    this.#tracer = ports.tracer;
    this.#observe = ports.observe;
    this.#fatal = ports.fatal;
  }

  status(serial: number): void {
    this.#dependencies.requests.respond(serial, [this.#status()]);
  }

  hash(serial: number, trace?: SpanContext): void {
    this.#run(serial, () => this.#hash(serial, trace));
  }

  hashKv(serial: number, revision: bigint, trace?: SpanContext): void {
    this.#run(serial, () => this.#hashKv(serial, requestedRevision(revision), revision, trace));
  }

  defragment(serial: number, trace?: SpanContext): void {
    this.#run(serial, () => this.#defragment(serial, trace));
  }

  snapshot(serial: number, format: string, client: string, trace?: SpanContext): void {
    const { requests } = this.#dependencies;
    if (format !== "etcd" && format !== "sqlite") requests.fail(serial, { code: "server/unknown-snapshot-format" });
    else if (this.#copies.isFull) requests.fail(serial, { code: "server/too-many-requests" });
    else this.#runSnapshot(serial, () => this.#openSnapshot(serial, format, client, trace));
  }

  /** Sends the next chunk of a snapshot, when the client is ready for it. */
  pull(serial: number): void {
    this.#runSnapshot(serial, () => this.#sendSnapshot(serial));
  }

  cancel(serial: number): void {
    const snapshot = this.#snapshots.get(serial);
    this.#snapshots.delete(serial);
    if (snapshot instanceof AbortController) snapshot.abort();
    else snapshot?.close();
  }

  stop(): void {
    this.#isStopped = true;
    for (const serial of [...this.#snapshots.keys()]) this.cancel(serial);
  }

  #status(): Uint8Array {
    const { state, progress, headers, leadership } = this.#dependencies;
    const { version, storageVersion } = this.#options;
    const { clusterVersion, downgrade } = state.membership;
    // During a downgrade the store is that of the older version, as far as clients can tell.
    const storage = downgrade !== undefined && clusterVersion === downgrade.target ? clusterVersion : storageVersion;
    return encodeStatus(state.mvcc.size(), state.alarms.list(AlarmType.NONE), {
      header: headers.current(),
      version,
      storageVersion: clusterVersion === undefined ? "" : storage,
      downgradeTarget: downgrade?.target,
      leader: leadership.leader,
      commitIndex: progress.commit,
      appliedIndex: progress.applied.index,
      term: progress.applied.term,
      quotaBytes: this.#dependencies.live.reportedQuotaBytes,
      isLearner: state.membership.get(state.member)?.isLearner ?? false,
    });
  }

  async #hash(serial: number, trace?: SpanContext): Promise<void> {
    const { state, requests, headers } = this.#dependencies;
    const hash = await this.#timed("hash", () => state.mvcc.hash(trace));
    requests.respond(serial, [headers.current(), new MessageBuilder().number(2, hash).take()]);
  }

  async #hashKv(
    serial: number,
    revision: Revision | undefined,
    wireRevision: bigint,
    trace?: SpanContext,
  ): Promise<void> {
    const { requests, headers } = this.#dependencies;
    const { mvcc } = this.#dependencies.state;
    if (wireRevision < 0n) {
      // A negative revision is no error in etcd: it hashes nothing.
      const compactRevision = BigInt(mvcc.compactedRevision ?? -1);
      const payload = HashKVResponse.encode({ hash: emptyHash, compactRevision, hashRevision: wireRevision });
      return requests.respond(serial, [headers.current(), payload]);
    }
    const result = await this.#timed("hash-kv", () => mvcc.hashKv(revision, trace));
    const compactRevision = BigInt(result.compactRevision ?? -1);
    const payload = HashKVResponse.encode({
      hash: result.hash,
      compactRevision,
      hashRevision: BigInt(result.hashRevision),
    });
    requests.respond(serial, [headers.atRevision(result.revision), payload]);
  }

  async #defragment(serial: number, trace?: SpanContext): Promise<void> {
    const { state, requests, apiStateReporter } = this.#dependencies;
    requests.waits?.begin(serial, "core.wait-applied");
    await this.#catchUp();
    requests.waits?.end(serial);
    if (this.#isStopped) return;
    const rejection = requests.recheckPermission(serial);
    if (rejection !== undefined) return requests.fail(serial, rejection);
    const before = state.mvcc.size();
    const startMs = this.#clock.monotonicMs();
    this.#logger.info("starting defragment");
    this.#logger.info("defragmenting", {
      "current-db-size-bytes": before.totalBytes,
      "current-db-size-in-use-bytes": before.inUseBytes,
    });
    try {
      await this.#timed("defragment", () => state.mvcc.defragment(trace));
    } catch (error) {
      if (this.#isStopped) return;
      this.#logger.warn("failed to defragment", { error: (error as Error).message });
      apiStateReporter.report(); // A failed defragmentation may still have freed some space.
      throw error;
    }
    const after = state.mvcc.size();
    this.#logger.info("finished defragmenting directory", {
      "current-db-size-bytes-diff": after.totalBytes - before.totalBytes,
      "current-db-size-bytes": after.totalBytes,
      "current-db-size-in-use-bytes": after.inUseBytes,
      took: formatGoDuration(this.#clock.monotonicMs() - startMs),
    });
    // Update the API layer's view of the quota before responding, since the caller may write again at once.
    apiStateReporter.report();
    requests.respond(serial, [new Uint8Array(0)]);
  }

  /** A compaction that another member has just acknowledged may not be applied here yet. */
  #catchUp(): Promise<void> {
    const { readIndexQueue, leadership } = this.#dependencies;
    if (leadership.leader === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        resolve();
      };
      const read: WaitingRead = { isBackground: true, serve: end, reject: end };
      const timer = this.#clock.after(catchUpMsMax, () => {
        readIndexQueue.remove(read);
        resolve();
      });
      readIndexQueue.wait(read);
    });
  }

  async #timed<Result>(kind: "hash" | "hash-kv" | "defragment", work: () => Promise<Result>): Promise<Result> {
    const ended = this.#observe.maintenanceStarted?.(kind);
    const startMs = this.#clock.monotonicMs();
    try {
      return await work();
    } finally {
      ended?.((this.#clock.monotonicMs() - startMs) / 1000);
    }
  }

  async #openSnapshot(serial: number, format: SnapshotFormat, client: string, trace?: SpanContext): Promise<void> {
    this.#dependencies.requests.register(serial, this);
    const copyAbort = new AbortController();
    this.#snapshots.set(serial, copyAbort);
    const span = startChildSpan(this.#tracer, "core.snapshot", trace);
    const backup = await this.#copies.open(format, copyAbort.signal, client).finally(() => span?.end());
    if (!this.#snapshots.has(serial)) return backup.close(); // cancelled while the copy was made
    const { compatibility, membership } = this.#dependencies.state;
    const olderVersion = format === "etcd" && compatibility.isMigrating ? membership.clusterVersion : undefined;
    const storageVersion = olderVersion ?? this.#options.storageVersion;
    const { reportedQuotaBytes } = this.#dependencies.live;
    if (format === "etcd" && reportedQuotaBytes > 0 && backup.sizeBytes > reportedQuotaBytes) {
      this.#logger.warn(
        "the snapshot is larger than the quota, because etcd's format is not compressed; an etcd that restores it needs a larger --quota-backend-bytes",
        {
          "total-bytes": backup.sizeBytes,
          "quota-size-bytes": reportedQuotaBytes,
        },
      );
    }
    const ports = { logger: this.#logger, clock: this.#clock, turn: this.#turn };
    const job = new ClientSnapshot(backup, { storageVersion }, ports);
    this.#snapshots.set(serial, job);
    // The copy may hold what was written after the caller lost its permission.
    const rejection = this.#dependencies.requests.recheckPermission(serial);
    if (rejection === undefined) return this.#sendSnapshot(serial);
    this.cancel(serial);
    this.#dependencies.requests.fail(serial, rejection);
  }

  async #sendSnapshot(serial: number): Promise<void> {
    const job = this.#snapshots.get(serial);
    if (!(job instanceof ClientSnapshot)) return;
    const { waits } = this.#dependencies.requests;
    waits?.responding(serial, "disk");
    const { message, isLast } = await job.next();
    waits?.responding(serial, "client");
    if (isLast) this.cancel(serial);
    this.#dependencies.requests.respondStreamMessage(serial, message, { isLast });
  }

  /** Runs `work`, and rejects the request if it throws an `MvccError`. Any other error is fatal to the member. */
  #run(serial: number, work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      if (this.#isStopped) return;
      if (error instanceof MvccError) this.#dependencies.requests.fail(serial, error.fault);
      else this.#fatal(toError(error));
    });
  }

  /**
   * Runs a step of making or sending a snapshot. The snapshot is a separate copy, so an error fails only the request
   * and not the member. Errors after the caller has cancelled are ignored.
   */
  #runSnapshot(serial: number, work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      if (!this.#snapshots.has(serial)) return;
      this.cancel(serial);
      const reason = messageOf(error);
      this.#logger.warn("failed to send database snapshot to client", { error: reason });
      const fault = error instanceof MvccError ? error.fault : ({ code: "mvcc/io", path: "", reason } as const);
      const wasPreempted = (error as { code?: unknown }).code === "mvcc/copy-cancelled";
      this.#dependencies.requests.fail(serial, wasPreempted ? { code: "server/too-many-requests" } : fault);
    });
  }
}
