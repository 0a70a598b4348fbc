import type { Random } from "@quorate/common";
import type { ReadContextMapper } from "./translate-message.js";

/**
 * The most heartbeat contexts that are kept for the responses. Raft answers a heartbeat in the event loop iteration in
 * which it arrives. If a context is evicted nevertheless, the leader sends it again.
 */
const rememberedMax = 4096;
const heartbeatContextBytesMax = 256;
/** etcd's own read contexts are request IDs. Quorate's never have this length. */
const etcdContextBytes = 8;
const incarnationBytes = 8;
const suffixBytes = incarnationBytes + 8;

/**
 * Bridges two differences in ReadIndex. etcd's heartbeats carry an opaque context where Quorate's carry a number. And
 * etcd up to 3.6 needs each ReadIndex request to have a new context, even on a retry: a late acknowledgement of a
 * reused one confirms later reads, which may then be stale.
 */
export class ReadContexts implements ReadContextMapper {
  /** Random bytes, which keep contexts unique across restarts. */
  readonly #incarnation: Uint8Array;
  readonly #remembered = new Map<number, Uint8Array>();
  #heartbeatCount = 0;
  #readRequestCount = 0n;

  constructor(random: Pick<Random, "bytes">) {
    this.#incarnation = random.bytes(incarnationBytes);
  }

  /** Stores a heartbeat's context. @returns the number for which `echo` gives it back. */
  remember(context: Uint8Array): number {
    if (context.length > heartbeatContextBytesMax) throw new Error("the context of a heartbeat is too long");
    this.#remembered.set(++this.#heartbeatCount, context.slice());
    this.#remembered.delete(this.#heartbeatCount - rememberedMax);
    return this.#heartbeatCount;
  }

  /** The context for the response to a heartbeat. `read` is the number that `remember` has returned. */
  echo(read: number): Uint8Array | undefined {
    return this.#remembered.get(read);
  }

  /**
   * Appends a unique suffix. A request of an etcd member is forwarded unchanged, since the leader responds to it
   * directly.
   */
  unique(context: Uint8Array): Uint8Array {
    if (context.length === etcdContextBytes) return context;
    const unique = Buffer.concat([context, this.#incarnation], context.length + suffixBytes);
    unique.writeBigUInt64BE(++this.#readRequestCount, context.length + incarnationBytes);
    return unique;
  }

  /** Removes the suffix that `unique` has appended. */
  original(context: Uint8Array): Uint8Array {
    return context.length > suffixBytes ? context.subarray(0, -suffixBytes) : context;
  }
}
