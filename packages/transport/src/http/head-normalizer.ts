import type { Socket } from "node:net";

const lineFeed = 10;
const carriageReturn = 13;
const colon = 58;
const crlf = Buffer.from("\r\n");
/** The headers that `#endLine` looks for. */
const framingHeaders = ["content-length", "transfer-encoding", "upgrade"];
/** Only this much of a line is kept. That is enough for every line that determines the framing. */
const keptCharsMax = 256;

/**
 * Completes the bare line feeds in request heads, which Go accepts and Node's strict parser refuses. Node's lenient parser
 * would accept them in chunk framing too, which allows request smuggling. Bodies pass unchanged, and the strict parser still
 * validates everything.
 *
 * It also splits the input after a request that offers an upgrade. Node's parser drops the rest of
 * its input there, even if the offer is declined, so pipelined requests would get no response.
 */
export class HeadNormalizer {
  #state: "requestLine" | "headers" | "chunkSize" | "trailers" = "requestLine";
  /** The bytes of the current body or chunk that remain to be passed through. */
  #bodyBytes = 0;
  #contentLength = 0;
  #isChunked = false;
  #offersUpgrade = false;
  #line = "";
  #endsInReturn = false;

  /** @returns chunks that the parser must get one at a time, or just `input` if it needs no change. */
  normalize(input: Buffer): Buffer[] {
    const chunks: Buffer[] = [];
    const parts: Buffer[] = [];
    // The input before `copied` is already in `chunks`, or in `parts`, which make up the next chunk.
    let copied = 0;
    for (let at = 0; at < input.length;) {
      if (this.#offersUpgrade && this.#state === "requestLine" && this.#bodyBytes === 0) {
        this.#offersUpgrade = false;
        if (at > 0) chunks.push(Buffer.concat([...parts.splice(0), input.subarray(copied, at)]));
        copied = at;
      }
      if (this.#bodyBytes > 0) {
        const skipped = Math.min(this.#bodyBytes, input.length - at);
        this.#bodyBytes -= skipped;
        at += skipped;
        continue;
      }
      const found = input.indexOf(lineFeed, at);
      const end = found < 0 ? input.length : found;
      if (found >= 0 && this.#isPlainLine(input, at, end)) {
        if (this.#state === "requestLine") this.#beginHeaders();
        at = end + 1;
        continue;
      }
      this.#line += input.toString("latin1", at, end);
      if (this.#line.length > keptCharsMax) this.#line = withoutPadding(this.#line).slice(0, keptCharsMax);
      if (end > at) this.#endsInReturn = input[end - 1] === carriageReturn;
      if (found < 0) break;
      at = end + 1;
      if (!this.#endsInReturn && (this.#state === "requestLine" || this.#state === "headers")) {
        parts.push(input.subarray(copied, end), crlf);
        copied = at;
      }
      this.#endLine();
    }
    return [...chunks, copied === 0 ? input : Buffer.concat([...parts, input.subarray(copied)])];
  }

  /** Whether a complete line of a head ends properly and cannot affect the framing, so that it need not be decoded. */
  #isPlainLine(input: Buffer, start: number, end: number): boolean {
    if (this.#line !== "" || end - start < 2 || input[end - 1] !== carriageReturn) return false;
    if (this.#state !== "headers") return this.#state === "requestLine";
    for (const { length } of framingHeaders) if (input[start + length] === colon) return false;
    return true;
  }

  #beginHeaders(): void {
    this.#contentLength = 0;
    this.#isChunked = false;
    this.#state = "headers";
  }

  #endLine(): void {
    const line = this.#line;
    const isEmpty = line === "" || line === "\r";
    this.#line = "";
    this.#endsInReturn = false;
    if (this.#state === "requestLine") {
      if (!isEmpty) this.#beginHeaders();
    } else if (this.#state === "chunkSize") {
      const size = Number.parseInt(line, 16);
      if (size > 0) this.#bodyBytes = size + crlf.length;
      else this.#state = "trailers";
    } else if (this.#state === "trailers") {
      if (isEmpty) this.#state = "requestLine";
    } else if (isEmpty) {
      this.#state = this.#isChunked ? "chunkSize" : "requestLine";
      this.#bodyBytes = this.#isChunked ? 0 : this.#contentLength;
    } else if (/^content-length:/i.test(line)) this.#contentLength = Number(line.slice(line.indexOf(":") + 1));
    else if (/^transfer-encoding:/i.test(line)) this.#isChunked = true;
    else if (/^upgrade:/i.test(line)) this.#offersUpgrade = true;
  }
}

/** Shortens runs of blanks, and the leading zeros of numbers. */
function withoutPadding(line: string): string {
  return line.replace(/[ \t]+/g, " ").replace(/\b0+/g, "0");
}

/**
 * Normalizes all further input of a socket that has just been handed to Node's HTTP server.
 * @returns a function that ends this, for a connection that changes to another protocol.
 */
export function normalizeInput(socket: Socket, normalizer: HeadNormalizer): () => void {
  const { push } = socket;
  socket.push = (input: Buffer | null) => {
    let canPushMore = false;
    for (const chunk of input === null ? [null] : normalizer.normalize(input)) canPushMore = push.call(socket, chunk);
    return canPushMore;
  };
  // Node's parser reads directly from the system, bypassing `push`, unless a "data" listener has ever been added.
  const ignore = (): void => {};
  socket.on("data", ignore).off("data", ignore);
  return () => {
    socket.push = push;
  };
}
