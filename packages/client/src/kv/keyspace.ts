import { checkOneOf } from "@quorate/common/internal";
import { callOptionsOf, type CallOptions } from "../call-options.js";
import { checkCallOptions, checked } from "../checks.js";
import { bytes, encodeCopy } from "../codec.js";
import { LiveView, type ViewOptions } from "../live/live-view.js";
import { type RegisterOptions, Registration } from "../live/registration.js";
import { rpcs } from "../rpc.js";
import type { Span } from "../span.js";
import { traceWatch } from "../tracing.js";
import { Watch, type WatchOptions } from "../watch/watch.js";
import { Comparisons } from "./comparison.js";
import { type Codecs, codecsFor, type Entry } from "./entry.js";
import type { KeyspacePorts } from "./keyspace-ports.js";
import {
  type DeleteOptions,
  type DeleteResult,
  deleteRequest,
  deleteResult,
  Operations,
  type PutOptions,
  type PutResult,
  putRequest,
  putResult,
  type ReadOptions,
  type ReadResult,
  rangeRequest,
  readResult,
  touchRequest,
  readNames,
} from "./operation.js";
import { type Page, type PageOptions, readPages, streamEntries } from "./pages.js";
import type { OwnNames } from "../option-names.js";

const watchNames = {
  startRevision: "any",
  previous: "boolean",
  only: "any",
  progress: "boolean",
  giveUpAfterMs: "any",
  bufferedEventsMax: "any",
  fragment: "boolean",
  onBadValue: "function",
} satisfies OwnNames<WatchOptions>;

/** The store seen through codecs for its keys and values. */
export class Keyspace<K, V> {
  /** Steps for transactions. */
  readonly op: Operations<K, V>;
  /** Conditions for transactions. */
  readonly compare: Comparisons<K, V>;
  readonly #codecs: Codecs<K, V>;
  readonly #ports: KeyspacePorts;

  constructor(codecs: Codecs<K, V>, ports: KeyspacePorts) {
    this.#codecs = codecs;
    this.#ports = ports;
    this.op = new Operations(codecs);
    this.compare = new Comparisons(codecs);
  }

  /** @internal */
  get codecs(): Codecs<K, V> {
    return this.#codecs;
  }

  /** The key as the store has it. */
  keyBytes(key: K): Uint8Array {
    return encodeCopy(this.#codecs.key, key);
  }

  /** One key; `undefined` if it is not there. @throws ClientError */
  async get(
    key: K,
    options: CallOptions & Pick<ReadOptions, "revision" | "serializable" | "keysOnly"> = {},
  ): Promise<Entry<K, V> | undefined> {
    return (await this.read(key, options)).entries[0];
  }

  /**
   * Reads a key or a span of keys in one response, with all results of etcd's Range. Use `pages` for large spans.
   * @throws ClientError
   */
  async read(target: K | Span<K>, options: CallOptions & ReadOptions = {}): Promise<ReadResult<K, V>> {
    const request = rangeRequest(target, options, this.#codecs);
    return readResult(
      await this.#ports.caller.call(rpcs.range, request, callOptionsOf(options)),
      codecsFor(request, this.#codecs),
    );
  }

  /** How many keys there are. It ignores `pageSize`, so that it can share the options of a listing. @throws ClientError */
  async count(
    target: K | Span<K>,
    options: CallOptions & Pick<PageOptions, "revision" | "serializable" | "pageSize"> = {},
  ): Promise<bigint> {
    checkCallOptions(options, { ...readNames, pageSize: "any" });
    const { pageSize: _, ...readOptions } = options;
    return (await this.read(target, { ...readOptions, countOnly: true })).count;
  }

  /** @throws ClientError */
  async put(key: K, value: V, options: CallOptions & PutOptions = {}): Promise<PutResult<K, V>> {
    const request = putRequest(key, value, options, this.#codecs);
    return putResult(await this.#ports.caller.call(rpcs.put, request, callOptionsOf(options)), this.#codecs);
  }

  /** Puts the value that is there already. @throws ClientError "etcd/key-not-found" */
  async touch(key: K, options: CallOptions & PutOptions = {}): Promise<PutResult<K, V>> {
    const request = touchRequest(key, options, this.#codecs);
    return putResult(await this.#ports.caller.call(rpcs.put, request, callOptionsOf(options)), this.#codecs);
  }

  /** @throws ClientError */
  async delete(target: K | Span<K>, options: CallOptions & DeleteOptions = {}): Promise<DeleteResult<K, V>> {
    const request = deleteRequest(target, options, this.#codecs);
    return deleteResult(await this.#ports.caller.call(rpcs.deleteRange, request, callOptionsOf(options)), this.#codecs);
  }

  /** A large range, page by page, at one revision. @throws ClientError "etcd/compacted" */
  pages(target: K | Span<K>, options: PageOptions = {}): AsyncGenerator<Page<K, V>, void, undefined> {
    return readPages(this.#ports.caller, target, options, this.#codecs);
  }

  /** A large range, entry by entry, at one revision. @throws ClientError "etcd/compacted" */
  async *entries(target: K | Span<K>, options: PageOptions = {}): AsyncGenerator<Entry<K, V>, void, undefined> {
    for await (const page of this.pages(target, options)) yield* page.entries;
  }

  /**
   * Like `entries`, but the member streams the range in response to a single request.
   * @throws ClientError "etcd/compacted"
   */
  stream(target: K | Span<K>, options: PageOptions = {}): AsyncGenerator<Entry<K, V>, void, undefined> {
    return streamEntries(this.#ports.caller, target, options, this.#codecs);
  }

  /** Changes as they happen. */
  watch(target: K | Span<K>, options: WatchOptions = {}): Watch<K, V> {
    checkCallOptions(options, watchNames);
    if (options.only !== undefined)
      checked("client/bad-option", () => checkOneOf(options.only, "only", ["put", "delete"]));
    const { caller, hubFor } = this.#ports;
    const ports = { hub: hubFor(options), clock: caller.ports.clock, timeoutMs: caller.timeoutMs };
    return traceWatch(caller.ports.tracer, () => new Watch(target, options, this.#codecs, ports));
  }

  /** A read-only map that follows these keys until it is closed. Resolves after the first load. @throws ClientError */
  view(target: K | Span<K>, options: ViewOptions = {}): Promise<LiveView<K, V>> {
    return LiveView.open(target, options, this.#codecs, this.#ports);
  }

  /** Writes the key, and keeps it alive until it is released or this process ends. @throws ClientError */
  register(key: K, value: V, options: RegisterOptions = {}): Promise<Registration<V>> {
    const store = new Keyspace({ key: bytes, value: bytes }, this.#ports);
    return Registration.open(key, value, options, this.#codecs, { ...this.#ports, store });
  }
}
