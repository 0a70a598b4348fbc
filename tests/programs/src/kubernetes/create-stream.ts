import { until } from "@quorate/tests-harness";
import type { ConfigMaps } from "./collection.js";

const writers = 8;
const pauseMs = 100;

/** Makes one object after the other, several at once, and tries again what has failed. */
export class CreateStream {
  /** Names of the objects that the API server has said to be there. */
  readonly made: string[] = [];
  readonly #maps: ConfigMaps;
  readonly #writers: readonly Promise<void>[];
  #next = 0;
  #isEnding = false;

  constructor(maps: ConfigMaps) {
    this.#maps = maps;
    this.#writers = Array.from({ length: writers }, () => this.#write());
  }

  /** Waits until so many more objects are made. */
  async go(count: number): Promise<void> {
    const wanted = this.made.length + count;
    await until(`${count} more objects`, async () => (this.made.length >= wanted ? true : undefined));
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#writers);
  }

  async #write(): Promise<void> {
    while (!this.#isEnding) {
      const name = `stream-${this.#next++}`;
      while (!this.#isEnding && !(await this.#isMade(name))) await new Promise((next) => setTimeout(next, pauseMs));
    }
  }

  async #isMade(name: string): Promise<boolean> {
    try {
      const { status } = await this.#maps.client.askText("POST", this.#maps.path, { body: { metadata: { name } } });
      // The try before this one may have made it, and its answer been lost.
      const isMade = status === 201 || status === 409;
      if (isMade) this.made.push(name);
      return isMade;
    } catch {
      return false; // no answer: the next try tells
    }
  }
}
