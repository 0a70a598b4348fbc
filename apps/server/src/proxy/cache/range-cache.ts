import { type KeySpan, overlaps } from "../keys/key-span.js";
import { OwnRevisions } from "./own-revisions.js";

/** A cached response, with its key range and the store's revision when it was served. */
export type KeptAnswer = Readonly<{ span: KeySpan; answer: Uint8Array; revision: bigint }>;

/** The bounds of a cache. The least recently used response is evicted first. */
export type CacheLimits = Readonly<{
  answersMax: number;
  bytesMax: number;
  /** Larger responses are not cached. */
  answerBytesMax: number;
  /** The number of recent writes that are remembered. A response from before them is not cached. */
  writesMax: number;
}>;

export const defaultCacheLimits: CacheLimits = {
  answersMax: 2_048,
  bytesMax: 64 * 1024 * 1024,
  answerBytesMax: 1024 * 1024,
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
  readonly #answers = new Map<string, KeptAnswer>();
  readonly #revisions = new OwnRevisions();
  #bytes = 0;
  #writes: Write[] = [];
  /** Writes up to this revision are not remembered any more. */
  #forgotten = 0n;

  constructor(limits: CacheLimits = defaultCacheLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#answers.size;
  }

  has(request: string): boolean {
    return this.#answers.has(request);
  }

  /** The response that the store would give at this revision, if it is cached. */
  find(request: string, revision: bigint): Uint8Array | undefined {
    const kept = this.#answers.get(request);
    if (kept === undefined) return undefined;
    this.#drop(request);
    if (!this.#revisions.knows(kept.revision, revision)) return undefined;
    this.#add(request, kept);
    return kept.answer;
  }

  /** Caches a response, unless it predates a write to its keys through this proxy, as one from a lagging member may. */
  keep(request: string, kept: KeptAnswer): void {
    const { span, answer, revision } = kept;
    if (answer.length > this.#limits.answerBytesMax || revision < this.#forgotten) return;
    if (this.#writes.some((write) => write.revision > revision && overlaps(write.span, span))) return;
    this.#revisions.saw(revision);
    this.#drop(request);
    // Copy the bytes, since a view would keep the socket's whole read buffer alive.
    this.#add(request, { ...kept, answer: new Uint8Array(answer) });
    for (const [oldest] of this.#answers) {
      if (this.#answers.size <= this.#limits.answersMax && this.#bytes <= this.#limits.bytesMax) break;
      this.#drop(oldest);
    }
  }

  /**
   * Drops all responses that overlap these keys. It must be called before the write is acknowledged to its client.
   * @param revision the revision that the write created; undefined if it created none, or its outcome is unknown.
   */
  written(spans: readonly KeySpan[], revision: bigint | undefined): void {
    for (const [request, kept] of this.#answers) {
      if (spans.some((span) => overlaps(kept.span, span))) this.#drop(request);
    }
    if (revision === undefined) return;
    this.#revisions.note(revision);
    for (const span of spans) this.#writes.push({ span, revision });
    // Trim in batches, to amortize the cost.
    if (this.#writes.length < 2 * this.#limits.writesMax) return;
    const gone = this.#writes.splice(0, this.#writes.length - this.#limits.writesMax);
    for (const write of gone) if (write.revision > this.#forgotten) this.#forgotten = write.revision;
  }

  #add(request: string, kept: KeptAnswer): void {
    this.#answers.set(request, kept);
    this.#bytes += kept.answer.length;
  }

  #drop(request: string): void {
    const kept = this.#answers.get(request);
    if (kept === undefined) return;
    this.#answers.delete(request);
    this.#bytes -= kept.answer.length;
  }
}
