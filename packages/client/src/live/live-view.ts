import { checkInteger } from "@quorate/common";
import type { StreamOptions } from "../call-options.js";
import { checkCallOptions, checked } from "../checks.js";
import { ClientError, type ErrorCode, isRetryable } from "../client-error.js";
import { backoffMs } from "../clock.js";
import { encodeCopy, latin1Of } from "../codec.js";
import { Emitter } from "../emitter.js";
import type { Codecs, Entry } from "../kv/entry.js";
import type { KeyspacePorts } from "../kv/keyspace-ports.js";
import type { OwnNames } from "../option-names.js";
import { between, type Span, wireRange } from "../span.js";
import { detached } from "../tracing.js";
import { followRange, type RangeSink, type RawEvent } from "./follow-range.js";
import { startWithin } from "./start-within.js";
import { changeOf, type Item, isBad, itemOf, type ViewChange, validEntry } from "./view-items.js";

const viewNames = { pageSize: "any" } satisfies OwnNames<ViewOptions>;

/** The options of a view. `signal` and `timeoutMs` apply only to the first load. */
export type ViewOptions = StreamOptions & {
  /** Entries per request of a list. Default 10,000. Lower it for large values. */
  readonly pageSize?: number | undefined;
};

/** The events of a view, each with the argument of its listeners. */
export type ViewEvents<K, V> = {
  /** The changes of one transaction, or all differences that a new list has shown. The view already has them. */
  change: readonly ViewChange<K, V>[];
  /** The view is up to date again. */
  connected: undefined;
  /** The view has stopped following the store, and keeps its content until it has listed again. */
  disconnected: ClientError;
};

/** The backoff starts over after a connection that has lasted this long, so that a flapping one causes fewer lists. */
const stableMs = 10_000;
const transientCodes: ReadonlySet<ErrorCode> = new Set([
  "client/deadline",
  "etcd/deadline-exceeded",
  "etcd/canceled",
  "etcd/compacted",
]);

/**
 * A read-only map that follows a range of the store. It always equals that range at `revision`, apart from the keys
 * in `errors`. Iterators are snapshots, in the byte order of the keys. Values are shared, so do not change them.
 */
export class LiveView<K, V> implements ReadonlyMap<K, V>, AsyncDisposable {
  readonly #codecs: Codecs<K, V>;
  readonly #ports: KeyspacePorts;
  readonly #events = new Emitter<ViewEvents<K, V>>(["change", "connected", "disconnected"]);
  readonly #closed = new AbortController();
  /** By encoded key, because decoded keys may be objects. */
  #items = new Map<string, Item<K, V>>();
  #badCount = 0;
  /** The items in key order, until the next change. */
  #sorted: readonly Item<K, V>[] | undefined;
  #revision = 0n;
  #connectedSinceMs: number | undefined;
  #lastError: ClientError | undefined;

  private constructor(codecs: Codecs<K, V>, ports: KeyspacePorts) {
    this.#codecs = codecs;
    this.#ports = ports;
  }

  /** @internal */
  static async open<K, V>(
    target: K | Span<K>,
    options: ViewOptions,
    codecs: Codecs<K, V>,
    ports: KeyspacePorts,
  ): Promise<LiveView<K, V>> {
    checkCallOptions(options, viewNames);
    const { endpoint, hasLeader, metadata, pageSize = 10_000 } = options;
    checked("client/bad-option", () => checkInteger(pageSize, "pageSize", 1));
    const { key, rangeEnd } = wireRange(target, codecs.key);
    const range = rangeEnd.length === 0 ? key : between(key, rangeEnd);
    const view = new LiveView(codecs, ports);
    const followOptions = { endpoint, hasLeader, metadata, pageSize, signal: view.#closed.signal };
    const follow = () => followRange(ports, range, followOptions, view.#newSink());
    const run = (signal: AbortSignal) =>
      new Promise<void>((resolve, reject) => {
        const abort = () => view.close();
        signal.addEventListener("abort", abort, { once: true });
        const stopListening = view.on("connected", () => {
          stopListening();
          signal.removeEventListener("abort", abort);
          resolve();
        });
        detached(() => view.#keepFollowing(follow, options)).catch((error: unknown) => {
          if (view.#revision === 0n) reject(error);
          else if (!(error instanceof ClientError)) throw error;
        });
      });
    await startWithin(ports.caller, options, { subject: "the view", run, lastError: () => view.#lastError });
    return view;
  }

  /** The revision of the last list or change. It goes back only after a restore. */
  get revision(): bigint {
    return this.#revision;
  }

  /** False while the view cannot follow the store, and after `close`. */
  get isConnected(): boolean {
    return this.#connectedSinceMs !== undefined;
  }

  /** One error for each key that the view lacks because a codec refuses what is stored. */
  get errors(): ClientError[] {
    return this.#badCount === 0 ? [] : this.#inOrder().flatMap((item) => (isBad(item) ? [item.error] : []));
  }

  get size(): number {
    return this.#items.size - this.#badCount;
  }

  get(key: K): V | undefined {
    return this.entry(key)?.value;
  }

  has(key: K): boolean {
    return this.entry(key) !== undefined;
  }

  /** The value with its revisions and lease. */
  entry(key: K): Entry<K, V> | undefined {
    return validEntry(this.#items.get(latin1Of(encodeCopy(this.#codecs.key, key))));
  }

  keys(): MapIterator<K> {
    return this.#snapshot(({ key }) => key);
  }

  values(): MapIterator<V> {
    return this.#snapshot(({ value }) => value);
  }

  entries(): MapIterator<[K, V]> {
    return this.#snapshot(({ key, value }) => [key, value]);
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  forEach(callback: (value: V, key: K, view: ReadonlyMap<K, V>) => void, thisArgument?: unknown): void {
    for (const [key, value] of this) callback.call(thisArgument, value, key, this);
  }

  /** @returns a function that removes the listener. */
  on<Name extends keyof ViewEvents<K, V>>(name: Name, listener: (event: ViewEvents<K, V>[Name]) => void): () => void {
    return this.#events.on(name, listener);
  }

  /** Stops following the store. The content stays readable. */
  close(): void {
    this.#connectedSinceMs = undefined;
    this.#closed.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /** @throws ClientError when the view or the client is closed, or if the first load cannot succeed. */
  async #keepFollowing(follow: () => Promise<void>, options: ViewOptions): Promise<never> {
    const { caller } = this.#ports;
    const { clock, random, reporter } = caller.ports;
    const { signal } = this.#closed;
    let logins = 0;
    for (let failures = 1; ; failures += 1) {
      const error = await follow().catch((thrown: unknown) => thrown);
      if (!(error instanceof ClientError)) throw error;
      const sinceMs = this.#connectedSinceMs;
      this.#connectedSinceMs = undefined;
      if (sinceMs !== undefined) this.#events.emit("disconnected", error);
      caller.checkActive(signal);
      // Later even a missing permission is waited out, because no call is left that could fail.
      const isTransient = isRetryable(error, true) || transientCodes.has(error.code);
      if (this.#revision === 0n && !isTransient && !caller.mayAuthenticateAgain(error, logins++, options)) throw error;
      const isNew = sinceMs !== undefined || error.code !== this.#lastError?.code;
      reporter.log(isNew ? "warn" : "debug", "a view is not connected", { code: error.code, reason: error.message });
      this.#lastError = error;
      if (sinceMs !== undefined && clock.nowMs() - sinceMs >= stableMs) failures = 1;
      await caller.pause(backoffMs(caller.retryBackoff, failures, random()), signal);
      caller.checkActive(signal);
    }
  }

  #newSink(): RangeSink {
    const listed = new Map<string, Item<K, V>>();
    return {
      page: (entries) => {
        for (const entry of entries) listed.set(latin1Of(entry.key), itemOf(entry, this.#codecs));
      },
      listed: (revision) => this.#replace(listed, revision),
      changed: (revision, events) => this.#apply(events, revision),
    };
  }

  #replace(items: Map<string, Item<K, V>>, revision: bigint): void {
    const before = this.#items;
    const isFirst = this.#revision === 0n;
    const changes: (ViewChange<K, V> | undefined)[] = [];
    this.#items = items;
    this.#badCount = 0;
    for (const [id, item] of items) {
      if (isBad(item)) this.#badCount += 1;
      // Nobody listens to the first list, but its bad values are logged.
      if (!isFirst || isBad(item)) changes.push(changeOf(before.get(id), item));
    }
    for (const [id, item] of before) if (!items.has(id)) changes.push(changeOf(item, undefined));
    const { clock, reporter } = this.#ports.caller.ports;
    this.#connectedSinceMs = clock.nowMs();
    this.#publish(changes, revision);
    reporter.log("info", "a view has listed its keys", { keys: items.size, revision: String(revision) });
    if (this.isConnected) this.#events.emit("connected", undefined);
  }

  #apply(events: readonly RawEvent[], revision: bigint): void {
    const changes = events.map((event) => {
      const id = latin1Of(event.key);
      const before = this.#items.get(id);
      const after = event.type === "put" ? itemOf(event.entry, this.#codecs) : undefined;
      if (before !== undefined && isBad(before)) this.#badCount -= 1;
      if (after !== undefined && isBad(after)) this.#badCount += 1;
      if (after === undefined) this.#items.delete(id);
      else this.#items.set(id, after);
      return changeOf(before, after);
    });
    this.#publish(changes, revision);
  }

  #publish(found: readonly (ViewChange<K, V> | undefined)[], revision: bigint): void {
    this.#revision = revision;
    this.#sorted = undefined;
    const changes = found.filter((change) => change !== undefined);
    for (const change of changes) {
      // The error's message is left out, because a codec may quote the value in it.
      if (change.type === "bad-value")
        this.#ports.caller.ports.reporter.log("warn", "a view cannot decode a key or its value", { key: change.key });
    }
    if (changes.length > 0) this.#events.emit("change", changes);
  }

  #inOrder(): readonly Item<K, V>[] {
    this.#sorted ??= [...this.#items.keys()].sort().map((id) => this.#items.get(id) as Item<K, V>);
    return this.#sorted;
  }

  #snapshot<T>(pick: (entry: Entry<K, V>) => T): MapIterator<T> {
    const picked: T[] = [];
    for (const item of this.#inOrder()) if (!isBad(item)) picked.push(pick(item));
    return picked.values();
  }
}
