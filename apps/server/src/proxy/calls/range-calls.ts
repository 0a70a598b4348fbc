import { ClientError } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { RangeRequest } from "@quorate/proto";
import type { UnaryCall } from "@quorate/transport";
import { OpenAccess } from "../cache/open-access.js";
import { RangeCache } from "../cache/range-cache.js";
import { hasWritten, writtenBy } from "../cache/writes.js";
import { spanOf, textOf } from "../keys/key-span.js";
import { isAnonymous } from "../members/caller-identity.js";
import { decodeIfSound } from "../members/malformed.js";
import type { Members } from "../members/members.js";
import type { Passing } from "./passing.js";

/** The cache's hits and misses, and its number of entries. */
export type CacheStats = { hits: number; misses: number; readonly keys: number };

const rangePath = "/etcdserverpb.KV/Range";
/** A request that costs a member almost nothing. */
const smallQuestion = { key: Uint8Array.of(0), serializable: true, countOnly: true };
/** After this time the access check fails, and the read is forwarded instead. */
const questionMs = 2_000;

/**
 * Serves serializable ranges from a cache when a member would give the same response. Requests with credentials are
 * always forwarded, since only members know the permissions. For each anonymous cache hit, a member must confirm that
 * authentication is still disabled, which also reveals the current revision.
 */
export class RangeCalls {
  readonly #passing: Passing;
  readonly #members: Members;
  readonly #isOrdered: boolean;
  readonly #cache = new RangeCache();
  readonly #access: OpenAccess;
  #hits = 0;
  #misses = 0;

  /** @param options `isOrdered`: a serializable read never returns an older revision than an earlier response did. */
  constructor(options: { isOrdered: boolean }, ports: { passing: Passing; members: Members }) {
    this.#isOrdered = options.isOrdered;
    this.#passing = ports.passing;
    this.#members = ports.members;
    this.#access = new OpenAccess(() => this.#askAnonymously());
  }

  get stats(): CacheStats {
    return { hits: this.#hits, misses: this.#misses, keys: this.#cache.size };
  }

  async range(call: UnaryCall, request: Uint8Array): Promise<Uint8Array> {
    // A malformed request is forwarded, so that the client gets the member's own error.
    const range = decodeIfSound(RangeRequest, request);
    if (range?.serializable !== true) return this.#passing.ask(call, request);
    // Reads at a past revision are not cached: a compaction creates no revision, so the proxy would not notice it.
    if (range.revision !== 0n || !isAnonymous(call.metadata)) return this.#ask(call, request);
    const name = textOf(request);
    const revision = this.#cache.has(name) ? await this.#access.check() : undefined;
    const kept = revision === undefined ? undefined : this.#cache.find(name, revision);
    if (kept !== undefined) {
      this.#hits += 1;
      return kept;
    }
    this.#misses += 1;
    const answer = await this.#ask(call, request);
    const span = spanOf(range.key, range.rangeEnd);
    this.#cache.keep(name, { span, answer, revision: this.#members.seen.noteAnswer(answer) });
    return answer;
  }

  /** Forwards a call that may write, and invalidates the affected cache entries before the client gets the response. */
  async write(call: UnaryCall, request: Uint8Array): Promise<Uint8Array> {
    const spans = writtenBy(call.path, request);
    if (spans.length === 0) return this.#passing.ask(call, request);
    let revision: bigint | undefined;
    try {
      const answer = await this.#passing.ask(call, request);
      if (hasWritten(call.path, answer)) revision = this.#members.seen.noteAnswer(answer);
      return answer;
    } finally {
      this.#cache.written(spans, revision);
    }
  }

  /** With `isOrdered`, retries until a response has the newest revision seen so far, at most twice for each member. */
  async #ask(call: UnaryCall, request: Uint8Array): Promise<Uint8Array> {
    const { seen, client } = this.#members;
    const wanted = this.#isOrdered ? seen.revision : 0n;
    for (let left = 2 * client.endpoints().length; ; left -= 1) {
      const answer = await this.#passing.ask(call, request);
      if (seen.noteAnswer(answer) >= wanted) return answer;
      if (left <= 1) throw notThereYet();
    }
  }

  async #askAnonymously(): Promise<bigint | undefined> {
    const signal = new AbortController().signal;
    const passage = { metadata: {}, timeoutMs: questionMs, signal };
    try {
      const answer = await this.#members.call(rangePath, RangeRequest.encode(smallQuestion), passage);
      return this.#members.seen.noteAnswer(answer);
    } catch (error) {
      // The read is then forwarded, and gets the member's error itself.
      if (error instanceof ClientError) return undefined;
      throw error;
    }
  }
}

/** The message is etcd's. */
function notThereYet(): ClientError {
  const message = "etcdclient: no cluster members have a revision higher than the previously received revision";
  return new ClientError({ code: "etcd/unavailable", status: StatusCode.Unavailable, message });
}
