/** Only a server that does not respond at all reaches this limit. */
const silenceMs = 60_000;

/** What a client has received, one line for each message. The last line begins with `end:` and repeats forever. */
export class Inbox {
  readonly #lines: string[] = [];
  #last: string | undefined;
  #wake = (): void => {};

  get isEmpty(): boolean {
    return this.#lines.length === 0;
  }

  push(line: string): void {
    if (this.#last === undefined) this.#lines.push(line);
    this.#wake();
  }

  end(how: string): void {
    this.#last ??= `end: ${how}`;
    this.#wake();
  }

  /** @throws if nothing arrives. */
  async next(): Promise<string> {
    const line = this.#lines.shift() ?? this.#last;
    if (line !== undefined) return line;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const silence = new Error(`nothing arrived for ${silenceMs} ms`);
    const timer = setTimeout(reject, silenceMs, silence);
    this.#wake = resolve;
    await promise;
    clearTimeout(timer);
    return this.next();
  }

  /** All lines up to the end. */
  async rest(): Promise<string> {
    const line = await this.next();
    return line.startsWith("end:") ? line : `${line} | ${await this.rest()}`;
  }
}
