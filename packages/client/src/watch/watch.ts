import { type Event, WatchCreateRequest_FilterType } from "@quorate/proto";
import { AsyncQueue } from "../async-queue.js";
import type { StreamOptions } from "../call-options.js";
import { checkedBigInt } from "../checks.js";
import { abortedError, ClientError } from "../client-error.js";
import type { Clock } from "../clock.js";
import { interruptible } from "../interrupt.js";
import type { Codecs } from "../kv/entry.js";
import type { Header } from "../kv/header.js";
import { streamPaths } from "../rpc.js";
import { type Span, wireRange } from "../span.js";
import { StatusCode } from "../status-code.js";
import { decodeEvents, type OnBadValue, type WatchEvent } from "./watch-event.js";
import { type EventTraces, traceEvents } from "./event-traces.js";
import type { WatchHub } from "./watch-hub.js";
import { Watcher, type WatcherSink } from "./watcher.js";

/** The options of a watch. `timeoutMs` ends it with "client/deadline". */
export type WatchOptions = StreamOptions & {
  /** Begins with the events of this revision. Default: what comes from now on. */
  readonly startRevision?: bigint | undefined;
  /** Gives the entry before each event, unless it is compacted away or cannot be decoded. */
  readonly previous?: boolean | undefined;
  /** Leaves out the events of the other kind. */
  readonly only?: "put" | "delete" | undefined;
  /** Also gives batches without events now and then: everything up to their revision has been delivered. */
  readonly progress?: boolean | undefined;
  /**
   * Fails after this long without a connection. By default a started watch never does, and the start has the client's
   * timeout.
   */
  readonly giveUpAfterMs?: number | undefined;
  /** So many events wait for a slow reader; further ones wait in the member's history. Default 10,000. */
  readonly bufferedEventsMax?: number | undefined;
  /** Lets members split responses that exceed the request size limit. The client reassembles them. */
  readonly fragment?: boolean | undefined;
  /**
   * Receives the error of each event that a codec refuses, and the watch goes on without that event. By default the
   * watch delivers the earlier revisions, and then throws "client/bad-value" with the event's `revision`.
   */
  readonly onBadValue?: OnBadValue | undefined;
};

/** Events that came together: one or more whole revisions, in order. */
export type WatchBatch<K, V> = {
  readonly events: readonly WatchEvent<K, V>[];
  /** The member that sent the batch, and its revision at that time. */
  readonly header: Header;
};

type RawBatch = {
  readonly events: readonly Event[];
  readonly header: Header;
  readonly traced: { readonly traces: EventTraces; readonly receivedMs: number } | undefined;
};

/** What a watch needs of its client. `hub` multiplexes the client's watches on one stream. */
export type WatchPorts = { readonly hub: WatchHub; readonly clock: Clock; readonly timeoutMs: number };

/**
 * An async iterable of changes, which can be read once, by event or by `batches`. It resumes after a broken connection,
 * also on another member, without missing or repeating an event. It ends when it is cancelled, and throws unrecoverable
 * errors, such as "etcd/compacted" with `compactRevision`.
 */
export class Watch<K, V> implements AsyncIterable<WatchEvent<K, V>>, AsyncDisposable {
  /** The store's revision when the watch began. Rejects when it never did. */
  readonly ready: Promise<bigint>;
  /** @internal Called whenever a member has created the watch, also again on a new stream. */
  onCreated: (() => void) | undefined;
  /** Settles `ready`. */
  readonly #started = { resolve: (_revision: bigint): void => {}, reject: (_error: ClientError): void => {} };
  readonly #codecs: Codecs<K, V>;
  readonly #onBadValue: OnBadValue | undefined;
  readonly #ports: WatchPorts;
  readonly #watcher: Watcher;
  readonly #queue: AsyncQueue<RawBatch>;
  readonly #signal: AbortSignal | undefined;
  readonly #abort: () => void;
  readonly #timer: { cancel(): void } | undefined;
  /** The first revision of each batch that the consumer has not finished, oldest first. */
  readonly #unfinished = new Set<bigint>();
  #bufferedEvents = 0;

  constructor(target: K | Span<K>, options: WatchOptions, codecs: Codecs<K, V>, ports: WatchPorts) {
    this.#codecs = codecs;
    this.#onBadValue = options.onBadValue;
    this.#ports = ports;
    const startRevision = checkedBigInt(options.startRevision ?? 0n, "startRevision");
    this.#signal = options.signal;
    const bufferedMax = options.bufferedEventsMax ?? 10_000;
    this.ready = new Promise((resolve, reject) => Object.assign(this.#started, { resolve, reject }));
    this.ready.catch(() => {}); // The iterator throws the same error, so the application need not await `ready`.
    this.#queue = new AsyncQueue({
      onRead: (batch) => this.#afterRead(batch, bufferedMax),
      onReturn: () => this.cancel(),
    });
    const isFull = () => this.#bufferedEvents > bufferedMax;
    const sink: WatcherSink = {
      started: (revision) => this.#started.resolve(revision),
      created: () => this.onCreated?.(),
      batch: (events, header, traces) => {
        this.#bufferedEvents += events.length;
        if (events.length > 0) this.#unfinished.add(firstRevision(events));
        this.#queue.push({ events, header, traced: traces && { traces, receivedMs: ports.clock.nowMs() } });
      },
      failed: (error) => {
        this.#started.reject(error);
        this.#end(error);
      },
      get isFull() {
        return isFull();
      },
    };
    this.#watcher = new Watcher(watcherRequest(target, options, codecs), startRevision, sink, {
      startTimeoutMs: Math.min(options.giveUpAfterMs ?? Number.POSITIVE_INFINITY, ports.timeoutMs),
      resumeTimeoutMs: options.giveUpAfterMs ?? Number.POSITIVE_INFINITY,
    });
    this.#abort = () => this.#stop(abortedError(options.signal as AbortSignal, { method: streamPaths.watch }, false));
    const { timeoutMs } = options;
    this.#timer =
      timeoutMs === undefined || !Number.isFinite(timeoutMs)
        ? undefined
        : ports.clock.after(timeoutMs, () => this.#stop(deadlineError()));
    options.signal?.addEventListener("abort", this.#abort, { once: true });
    if (options.signal?.aborted === true)
      sink.failed(abortedError(options.signal, { method: streamPaths.watch }, false));
    else ports.hub.add(this.#watcher);
  }

  /**
   * The `startRevision` with which a later watch continues after the consumed events. 0n before the watch has started.
   */
  get resumeRevision(): bigint {
    const [oldest] = this.#unfinished;
    return oldest ?? this.#watcher.nextRevision;
  }

  /** Ends the watch. Loops that read it end after what has come already. */
  cancel(): void {
    this.#ports.hub.remove(this.#watcher);
    this.#end(undefined);
    this.#started.reject(
      new ClientError({ code: "client/aborted", message: "the watch was cancelled before it began" }),
    );
  }

  /** Asks for a batch without events when everything has been delivered; see `progress`. */
  requestProgress(): void {
    this.#ports.hub.requestProgress();
  }

  /** @throws ClientError */
  batches(): AsyncGenerator<WatchBatch<K, V>, void, undefined> {
    return interruptible(this.#batches(), () => this.cancel());
  }

  /** @throws ClientError */
  [Symbol.asyncIterator](): AsyncGenerator<WatchEvent<K, V>, void, undefined> {
    return interruptible(this.#events(), () => this.cancel());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cancel();
  }

  async *#batches(): AsyncGenerator<WatchBatch<K, V>, void, undefined> {
    for await (const { events: raw, header, traced } of this.#queue) {
      const { events, failure } = decodeEvents(raw, this.#codecs, this.#onBadValue);
      const { hub, clock } = this.#ports;
      const spans =
        traced && traceEvents(hub.tracer, events, { ...traced, bufferedMs: clock.nowMs() - traced.receivedMs });
      try {
        // A batch without events reports progress, so none is made of events that were left out.
        if (events.length > 0 || raw.length === 0) yield { events: spans?.events ?? events, header };
      } finally {
        spans?.end();
      }
      if (failure !== undefined) {
        this.#unfinished.clear();
        this.#unfinished.add(failure.revision);
        throw failure;
      }
      this.#unfinished.delete(firstRevision(raw));
    }
  }

  async *#events(): AsyncGenerator<WatchEvent<K, V>, void, undefined> {
    // Not `yield*`: an array's iterator has no `throw`, so the caller's error would be replaced.
    for await (const batch of this.batches()) for (const event of batch.events) yield event;
  }

  #afterRead(batch: RawBatch, bufferedMax: number): void {
    this.#bufferedEvents -= batch.events.length;
    if (this.#watcher.isSuspended && this.#bufferedEvents <= bufferedMax / 2) this.#ports.hub.resume(this.#watcher);
  }

  #stop(error: ClientError): void {
    this.#ports.hub.remove(this.#watcher);
    this.#watcher.fail(error);
  }

  #end(error: ClientError | undefined): void {
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#timer?.cancel();
    this.#queue.finish(error);
  }
}

function firstRevision(events: readonly Event[]): bigint {
  return events[0]?.kv?.modRevision ?? 0n;
}

function watcherRequest<K, V>(target: K | Span<K>, options: WatchOptions, codecs: Codecs<K, V>) {
  const filters: number[] = [];
  if (options.only === "delete") filters.push(WatchCreateRequest_FilterType.NOPUT);
  if (options.only === "put") filters.push(WatchCreateRequest_FilterType.NODELETE);
  return {
    ...wireRange(target, codecs.key),
    filters,
    prevKv: options.previous ?? false,
    progressNotify: options.progress ?? false,
    fragment: options.fragment ?? false,
  };
}

function deadlineError(): ClientError {
  return new ClientError({
    code: "client/deadline",
    message: "the watch deadline has passed",
    status: StatusCode.DeadlineExceeded,
    method: streamPaths.watch,
  });
}
