import type { HttpCall } from "@quorate/transport";

/** The memory that all streams share for messages that are being assembled. */
export type ChunkBudget = { freeBytes: number };

/**
 * Assembles the parts of a streamed message, so that it leaves as one HTTP/1.1 chunk. Clients such as etcd3gw parse each
 * chunk as one JSON value. A message that exceeds the budget leaves in several chunks.
 */
export class WholeChunks implements Pick<HttpCall, "write"> {
  readonly #http: HttpCall;
  readonly #budget: ChunkBudget;
  #held = "";
  #isSplit = false;

  constructor(http: HttpCall, budget: ChunkBudget) {
    this.#http = http;
    this.#budget = budget;
  }

  write(text: string, { isPart } = { isPart: false }): boolean {
    const { protocol, isWebSocket } = this.#http.info;
    const hasChunks = protocol === "HTTP/1.1" && isWebSocket !== true;
    if (isPart && hasChunks && !this.#isSplit && text.length <= this.#budget.freeBytes) {
      this.#budget.freeBytes -= text.length;
      this.#held += text;
      return true;
    }
    this.#isSplit = isPart;
    return this.#http.write(this.release() + text, { isPart });
  }

  /** Returns the text that is held, and frees its share of the budget. */
  release(): string {
    const held = this.#held;
    this.#held = "";
    this.#budget.freeBytes += held.length;
    return held;
  }
}
