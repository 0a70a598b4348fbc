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

/** How often the cache has spared a member the work. */
export type CacheStats = { hits: number; misses: number; readonly keys: number };

const rangePath = "/etcdserverpb.KV/Range";
/** A question that costs a member next to nothing. */
const smallQuestion = { key: Uint8Array.of(0), serializable: true, countOnly: true };
/** A member that does not answer this in time is no help. */
const questionMs = 2_000;

/**
 * Answers serializable ranges from memory when a member would say the same. Callers who say who they are always ask a member: only
 * members know their rights. For the others a member has to confirm each time that nobody has to say it.
 */
export class RangeCalls {
  readonly #passing: Passing;
  readonly #members: Members;
  readonly #isOrdered: boolean;
  readonly #cache = new RangeCache();
  readonly #access: OpenAccess;
  #hits = 0;
  #misses = 0;

  /** @param options `isOrdered`: no serializable read goes back behind what was answered before. */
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
    // What is no request is refused by the member, in its own words.
    const range = decodeIfSound(RangeRequest, request);
    if (range?.serializable !== true) return this.#passing.ask(call, request);
    // Old revisions can be compacted without a new revision, and nobody here would know.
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

  /** Carries a call that may write, and forgets what it has made wrong before its caller hears that it is done. */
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

  /** Asks until a member has what clients of this proxy have seen already, each member twice at most. */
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
      if (error instanceof ClientError) return undefined; // the read itself will be told why
      throw error;
    }
  }
}

/** etcd's words. */
function notThereYet(): ClientError {
  const message = "etcdclient: no cluster members have a revision higher than the previously received revision";
  return new ClientError({ code: "etcd/unavailable", status: StatusCode.Unavailable, message });
}
