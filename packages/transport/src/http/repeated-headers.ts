import { isHeader } from "./header-spelling.js";
import type { HeaderPairs } from "./http-call.js";

/** Longer headers are not remembered, because an idle connection would keep them in memory. */
const rememberedCharsMax = 4096;
/** The memory of a pair beside its text. */
const pairOverheadChars = 100;

/**
 * Gives the requests of one connection the same array for as long as their headers are the same, so that a handler can
 * cache what it derives from them. `Content-Length` is left out, because it differs between otherwise equal requests.
 */
export class RepeatedHeaders {
  #last: HeaderPairs = [];

  /** @param raw names and values in turn. */
  pairsOf(raw: readonly string[]): HeaderPairs {
    if (this.#isRepeated(raw)) return this.#last;
    const pairs: [string, string][] = [];
    let chars = 0;
    for (let i = 0; i < raw.length; i += 2) {
      const name = raw[i] as string;
      const value = raw[i + 1] as string;
      if (isHeader(name, "content-length")) continue;
      pairs.push([name, value]);
      chars += name.length + value.length + pairOverheadChars;
    }
    if (chars <= rememberedCharsMax) this.#last = pairs;
    return pairs;
  }

  #isRepeated(raw: readonly string[]): boolean {
    let matched = 0;
    for (let i = 0; i < raw.length; i += 2) {
      const pair = this.#last[matched];
      if (pair !== undefined && pair[0] === raw[i] && pair[1] === raw[i + 1]) matched++;
      else if (!isHeader(raw[i] as string, "content-length")) return false;
    }
    return matched === this.#last.length;
  }
}
