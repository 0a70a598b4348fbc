import { ClientError } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { RangeRequest } from "@quorate/proto";
import type { UnaryCall } from "@quorate/transport";
import { AnonymousAccessCheck } from "../cache/anonymous-access-check.js";
import { RangeCache } from "../cache/range-cache.js";
import { hasWritten, writtenBy } from "../cache/writes.js";
import { spanOf, toLatin1 } from "../keys/key-span.js";
import { isAnonymous } from "../members/caller-identity.js";
import { tryDecode } from "../members/decode.js";
import type { MemberPool } from "../members/member-pool.js";
import type { CallForwarder } from "./call-forwarder.js";

/** The cache's hits and misses, and its number of entries. */
export type CacheStats = { hits: number; misses: number; readonly keys: number };

const rangePath = "/etcdserverpb.KV/Range";
/** A request that costs a member almost nothing. */
const accessCheckRequest = { key: Uint8Array.of(0), serializable: true, countOnly: true };
/** After this time the access check fails, and the read is forwarded instead. */
const accessCheckTimeoutMs = 2_000;

/**
 * Serves serializable ranges from a cache when a member would give the same response. Requests with credentials are
 * always forwarded, since only members know the permissions. For each anonymous cache hit, a member must confirm that
 * authentication is still disabled, which also reveals the current revision.
 */
export class RangeCalls {
  readonly #forwarder: CallForwarder;
  readonly #members: MemberPool;
  readonly #isOrdered: boolean;
  #current = { cache: new RangeCache(), connectionCount: 0 };
  readonly #access: AnonymousAccessCheck;
  #hits = 0;
  #misses = 0;

  /** @param options `isOrdered`: a serializable read never returns an older revision than an earlier response did. */
  constructor(options: { isOrdered: boolean }, ports: { forwarder: CallForwarder; members: MemberPool }) {
    this.#isOrdered = options.isOrdered;
    this.#forwarder = ports.forwarder;
    this.#members = ports.members;
    this.#access = new AnonymousAccessCheck(() => this.#readAnonymously());
  }

  get stats(): CacheStats {
    return { hits: this.#hits, misses: this.#misses, keys: this.#cache.size };
  }

  /** A restored cluster uses revisions again for other data, so the cache starts empty after each new connection. */
  get #cache(): RangeCache {
    const { connectionCount } = this.#members;
    if (connectionCount !== this.#current.connectionCount) this.#current = { cache: new RangeCache(), connectionCount };
    return this.#current.cache;
  }

  async range(call: UnaryCall, request: Uint8Array): Promise<Uint8Array> {
    // A malformed request is forwarded, so that the client gets the member's own error.
    const range = tryDecode(RangeRequest, request);
    if (range?.serializable !== true) return this.#forwarder.forward(call, request);
    // Reads at a past revision are not cached: a compaction creates no revision, so the proxy would not notice it.
    if (range.revision !== 0n || !isAnonymous(call.metadata)) return this.#forwardOrdered(call, request);
    const cacheKey = toLatin1(request);
    const revision = this.#cache.has(cacheKey) ? await this.#access.check() : undefined;
    const cached = revision === undefined ? undefined : this.#cache.find(cacheKey, revision);
    if (cached !== undefined) {
      this.#hits += 1;
      return cached;
    }
    this.#misses += 1;
    const response = await this.#forwardOrdered(call, request);
    const span = spanOf(range.key, range.rangeEnd);
    this.#cache.store(cacheKey, { span, response, revision: this.#members.latestHeader.recordFromResponse(response) });
    return response;
  }

  /** Forwards a call that may write, and invalidates the affected cache entries before the client gets the response. */
  async write(call: UnaryCall, request: Uint8Array): Promise<Uint8Array> {
    const spans = writtenBy(call.path, request);
    if (spans.length === 0) return this.#forwarder.forward(call, request);
    let revision: bigint | undefined;
    try {
      const response = await this.#forwarder.forward(call, request);
      if (hasWritten(call.path, response)) revision = this.#members.latestHeader.recordFromResponse(response);
      return response;
    } finally {
      this.#cache.invalidate(spans, revision);
    }
  }

  /** With `isOrdered`, retries until a response has the newest revision seen so far, at most twice for each member. */
  async #forwardOrdered(call: UnaryCall, request: Uint8Array): Promise<Uint8Array> {
    // `latestHeader` tracks the newest revision in the response headers of all members.
    const { latestHeader, client } = this.#members;
    const minRevision = this.#isOrdered ? latestHeader.revision : 0n;
    for (let attemptsLeft = 2 * client.endpoints().length; ; attemptsLeft -= 1) {
      const response = await this.#forwarder.forward(call, request);
      if (latestHeader.recordFromResponse(response) >= minRevision) return response;
      if (attemptsLeft <= 1) throw staleMembersError();
    }
  }

  async #readAnonymously(): Promise<bigint | undefined> {
    const signal = new AbortController().signal;
    const forwardOptions = { metadata: {}, timeoutMs: accessCheckTimeoutMs, signal };
    try {
      const response = await this.#members.call(rangePath, RangeRequest.encode(accessCheckRequest), forwardOptions);
      return this.#members.latestHeader.recordFromResponse(response);
    } catch (error) {
      // The read is then forwarded, and gets the member's error itself.
      if (error instanceof ClientError) return undefined;
      throw error;
    }
  }
}

/** The message is etcd's. */
function staleMembersError(): ClientError {
  const message = "etcdclient: no cluster members have a revision higher than the previously received revision";
  return new ClientError({ code: "etcd/unavailable", status: StatusCode.Unavailable, message });
}
