import type { HttpCall } from "@quorate/transport/internal";

/** The memory that all calls share for messages that are being assembled. */
export type ChunkBudget = { freeBytes: number };

export function usesChunkedEncoding({ info }: HttpCall): boolean {
  return info.protocol === "HTTP/1.1" && info.isWebSocket !== true;
}

/**
 * Assembles the parts of a message, so that it leaves as one HTTP/1.1 chunk. Clients such as etcd3gw and Net::Etcd parse each
 * chunk as one JSON value. A message that exceeds the budget leaves in several chunks.
 */
export class ChunkAssembler implements Pick<HttpCall, "write"> {
  readonly #http: HttpCall;
  readonly #budget: ChunkBudget;
  readonly #mayBuffer: (bytes: number) => boolean;
  #buffered = "";
  /** The current message leaves in several chunks, so its further parts are not buffered. */
  #isSplit = false;

  /** @param mayBuffer a further condition for assembling that much of a message, which is checked at each part. */
  constructor(http: HttpCall, budget: ChunkBudget, mayBuffer: (bytes: number) => boolean = () => true) {
    this.#mayBuffer = mayBuffer;
    this.#http = http;
    this.#budget = budget;
  }

  /** Announces the encoded size of the next message. One that is bound to exceed the budget is not held at all. */
  expect(messageBytes: number): void {
    this.#isSplit = messageBytes > this.#budget.freeBytes || !this.#mayBuffer(messageBytes);
  }

  write(text: string, { isPart } = { isPart: false }): boolean {
    const fits = text.length <= this.#budget.freeBytes && this.#mayBuffer(this.#buffered.length + text.length);
    // A response that is queued behind another is not assembled, because no limit would count it while it waits.
    if (isPart && fits && usesChunkedEncoding(this.#http) && !this.#isSplit && this.#http.isQueued !== true) {
      this.#budget.freeBytes -= text.length;
      this.#buffered += text;
      return true;
    }
    this.#isSplit = isPart;
    return this.#http.write(this.release() + text, { isPart });
  }

  /** Returns the text that is held, and frees its share of the budget. */
  release(): string {
    const buffered = this.#buffered;
    this.#buffered = "";
    this.#budget.freeBytes += buffered.length;
    return buffered;
  }
}
