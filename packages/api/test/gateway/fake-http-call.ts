import type { BodyReader, HeaderPairs, HttpCall, HttpInfo } from "@quorate/transport/internal";

/** A request that a test makes, and what is answered to it. */
export class FakeHttpCall implements HttpCall {
  readonly info: HttpInfo;
  readonly headers: HeaderPairs;
  status: number | undefined;
  answered: HeaderPairs = [];
  body = "";
  isEnded = false;
  /** Whether the last chunk was taken without a "no more". */
  wantsMore = true;
  #reader: BodyReader | undefined;
  #onGone: (() => void) | undefined;

  constructor(target: string, headers: Readonly<Record<string, string>> = {}, info: Partial<HttpInfo> = {}) {
    this.headers = Object.entries(headers);
    this.info = {
      remoteAddress: "127.0.0.1",
      remotePort: 1,
      isTls: false,
      commonName: undefined,
      protocol: "HTTP/1.1",
      method: "POST",
      target,
      host: "127.0.0.1:2379",
      ...info,
    };
  }

  /**
   * The client sends a part of the body. Its buffer is written over afterwards, as a socket's may
   * be.
   */
  send(bytes: string | Uint8Array): this {
    const chunk = Buffer.from(bytes);
    this.wantsMore = this.#reader?.chunk(chunk) ?? true;
    chunk.fill(0);
    return this;
  }

  finish(): this {
    this.#reader?.end();
    return this;
  }

  leave(): void {
    this.#reader?.fail(new Error("the client is gone"));
    this.#onGone?.();
  }

  header(name: string): string | undefined {
    return this.answered.find(([one]) => one === name)?.[1];
  }

  readBody(reader: BodyReader): void {
    this.#reader = reader;
  }

  resumeBody(): void {
    this.wantsMore = true;
  }

  answer(status: number, headers: HeaderPairs, body: string): void {
    this.head(status, headers);
    this.body = body;
    this.end();
  }

  head(status: number, headers: HeaderPairs): void {
    if (this.status !== undefined) throw new Error("answered twice");
    this.status = status;
    this.answered = headers;
  }

  write(text: string): boolean {
    this.body += text;
    return true;
  }

  onDrain(): void {}

  end(): void {
    this.isEnded = true;
  }

  onGone(callback: () => void): void {
    this.#onGone = callback;
  }
}
