import { type KeySpan, overlaps } from "../keys/key-span.js";
import { OwnRevisions } from "./own-revisions.js";

/** A cached response, with its key range and the store's revision when it was served. */
export type CachedResponse = Readonly<{ span: KeySpan; response: Uint8Array; revision: bigint }>;

/** The bounds of a cache. The least recently used response is evicted first. */
export type CacheLimits = Readonly<{
  responsesMax: number;
  bytesMax: number;
  /** Larger responses are not cached. */
  responseBytesMax: number;
  /** The number of recent writes that are remembered. A response from before them is not cached. */
  writesMax: number;
}>;

export const defaultCacheLimits: CacheLimits = {
  responsesMax: 2_048,
  bytesMax: 64 * 1024 * 1024,
  responseBytesMax: 1024 * 1024,
  writesMax: 1_000,
};

type Write = Readonly<{ span: KeySpan; revision: bigint }>;

/**
 * Caches range responses by their request. A response stays valid while every later write went through this proxy and
 * touched none of its keys. The keys of other writers are unknown, so any revision of theirs invalidates all older
 * responses.
 */
export class RangeCache {
  readonly #limits: CacheLimits;
  /** In order of use, the most recently used last. */
  readonly #responses = new Map<string, CachedResponse>();
  readonly #revisions = new OwnRevisions();
  #bytes = 0;
  #writes: Write[] = [];
  /** Writes up to this revision are not remembered any more. */
  #droppedWritesRevision = 0n;

  constructor(limits: CacheLimits = defaultCacheLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#responses.size;
  }

  has(request: string): boolean {
    return this.#responses.has(request);
  }

  /** The response that the store would give at this revision, if it is cached. */
  find(request: string, revision: bigint): Uint8Array | undefined {
    const cached = this.#responses.get(request);
    if (cached === undefined) return undefined;
    this.#drop(request);
    if (!this.#revisions.areAllOwn(cached.revision, revision)) return undefined;
    this.#add(request, cached);
    return cached.response;
  }

  /** Caches a response, unless it predates a write to its keys through this proxy, as one from a lagging member may. */
  store(request: string, cached: CachedResponse): void {
    const { span, response, revision } = cached;
    if (response.length > this.#limits.responseBytesMax || revision < this.#droppedWritesRevision) return;
    if (this.#writes.some((write) => write.revision > revision && overlaps(write.span, span))) return;
    this.#revisions.recordStoreRevision(revision);
    this.#drop(request);
    // Copy the bytes, since a view would keep the socket's whole read buffer alive.
    this.#add(request, { ...cached, response: new Uint8Array(response) });
    for (const [oldest] of this.#responses) {
      if (this.#responses.size <= this.#limits.responsesMax && this.#bytes <= this.#limits.bytesMax) break;
      this.#drop(oldest);
    }
  }

  /**
   * Drops all responses that overlap these keys. It must be called before the write is acknowledged to its client.
   * @param revision the revision that the write created; undefined if it created none, or its outcome is unknown.
   */
  invalidate(spans: readonly KeySpan[], revision: bigint | undefined): void {
    for (const [request, cached] of this.#responses) {
      if (spans.some((span) => overlaps(cached.span, span))) this.#drop(request);
    }
    if (revision === undefined) return;
    this.#revisions.recordOwnWrite(revision);
    for (const span of spans) this.#writes.push({ span, revision });
    // Trim in batches, to amortize the cost.
    if (this.#writes.length < 2 * this.#limits.writesMax) return;
    const dropped = this.#writes.splice(0, this.#writes.length - this.#limits.writesMax);
    for (const write of dropped)
      if (write.revision > this.#droppedWritesRevision) this.#droppedWritesRevision = write.revision;
  }

  #add(request: string, cached: CachedResponse): void {
    this.#responses.set(request, cached);
    this.#bytes += cached.response.length;
  }

  #drop(request: string): void {
    const cached = this.#responses.get(request);
    if (cached === undefined) return;
    this.#responses.delete(request);
    this.#bytes -= cached.response.length;
  }
}
