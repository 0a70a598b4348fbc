// Converts the protobuf responses of gRPC handlers to the JSON gateway's HTTP responses.
import { Code, type LocalReplies, type Status } from "@quorate/transport";
import type { HeaderPairs, HttpCall } from "@quorate/transport/internal";
import { JsonStream } from "./json-stream.js";
import { type ClientTurn, jsonPieces, sendPieces, sliceBytes } from "./large-answer.js";
import { errorLine, type Refusal, refusalOf, streamRefusalOf } from "./refusals.js";
import type { Route } from "./routes.js";
import { hasChunks, type WholeChunks } from "./whole-chunks.js";

const successHeaders: HeaderPairs = [
  ["content-type", "application/json"],
  ["grpc-metadata-content-type", "application/grpc"],
];

/** Sends an error response, with the headers that every response carries. */
export function refuse(http: HttpCall, refusal: Refusal, common: HeaderPairs): void {
  http.answer(refusal.status, [...refusal.headers, ...common], refusal.body);
}

/** Where an answer goes. */
export type Recipient = Readonly<{
  http: HttpCall;
  route: Route;
  /** Headers that every response carries, such as those for CORS. */
  common: HeaderPairs;
  turn: ClientTurn;
  /** Notifies the gRPC handler that the send buffer has drained. */
  resume(): void;
}>;

/** Messages of at least this size are converted to JSON incrementally. */
const largeBytes = 4 * sliceBytes;

/**
 * A longer body is sent as one chunk without a Content-Length, as by Go's HTTP server. Net::Etcd parses the first piece that its
 * HTTP library delivers, which is a whole chunk, but otherwise only what one read of the socket has returned.
 */
const declaredLengthMax = 2048;

function whole(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
}

/** A message as JSON. */
function jsonOf(route: Route, bytes: Uint8Array): string {
  return route.response.json.format(route.response.wire.decode(bytes) as object);
}

type PieceRecipient = Readonly<{ http: Pick<HttpCall, "write">; route: Route }>;

/** Writes the JSON of a protobuf message that arrives in chunks. */
class PiecewiseJson {
  readonly #to: PieceRecipient;
  readonly #around: readonly [before: string, after: string];
  #stream: JsonStream | undefined;

  constructor(to: PieceRecipient, around: readonly [before: string, after: string]) {
    this.#to = to;
    this.#around = around;
  }

  /** True from the first chunk of a message until its last. */
  get isUnfinished(): boolean {
    return this.#stream !== undefined;
  }

  write(parts: readonly Uint8Array[], restBytes: number): boolean {
    const { http, route } = this.#to;
    const bytes = whole(parts);
    const [before, after] = this.#around;
    let text = this.#stream === undefined ? before : "";
    this.#stream ??= new JsonStream(route.responseType, bytes.length + restBytes, sliceBytes);
    for (const json of this.#stream.push(bytes)) text += json;
    if (restBytes > 0) return http.write(text, { isPart: true });
    this.#stream = undefined;
    return http.write(text + after);
  }
}

/** Writes the single message of a unary call. */
export class OneAnswer implements LocalReplies {
  readonly #to: Recipient;
  readonly #chunks: WholeChunks;
  #pieces: PiecewiseJson | undefined;

  constructor(to: Recipient, chunks: WholeChunks) {
    this.#chunks = chunks;
    this.#to = to;
  }

  message(parts: readonly Uint8Array[]): boolean {
    const { http, route, common, turn } = this.#to;
    const headers = [...successHeaders, ...common];
    const bytes = whole(parts);
    if (bytes.length >= largeBytes) {
      http.head(200, headers);
      this.#chunks.expect(bytes.length);
      sendPieces(http, this.#chunks, jsonPieces(route, bytes), turn);
      return true;
    }
    const json = jsonOf(route, bytes);
    if (json.length <= declaredLengthMax || !hasChunks(http)) http.answer(200, headers, json);
    else {
      http.head(200, headers);
      http.write(json);
      http.end();
    }
    return true;
  }

  piece(parts: readonly Uint8Array[], restBytes: number): boolean {
    const { http, route, common, resume } = this.#to;
    if (this.#pieces === undefined) {
      this.#chunks.expect(parts.reduce((bytes, part) => bytes + part.length, restBytes));
      this.#pieces = new PiecewiseJson({ http: this.#chunks, route }, ["", ""]);
      http.head(200, [...successHeaders, ...common]);
      http.onDrain(resume);
    }
    return this.#pieces.write(parts, restBytes);
  }

  end(status: Status): void {
    const { http, common } = this.#to;
    if (this.#pieces !== undefined) {
      // The HTTP status has already been sent. The body is then invalid JSON, and its last line gives the error.
      if (this.#pieces.isUnfinished) this.#chunks.write(`\n${errorLine(status)}`);
      http.end();
    } else if (status.code !== Code.OK) refuse(http, refusalOf(status), common);
  }
}

/**
 * Writes one line of JSON for each message of a stream. The HTTP status is sent with the first, because the call may
 * fail before.
 */
export class ManyAnswers implements LocalReplies {
  readonly #to: Recipient;
  readonly #pieces: PiecewiseJson;
  readonly #chunks: WholeChunks;
  #hasBegun = false;

  constructor(to: Recipient, chunks: WholeChunks) {
    this.#chunks = chunks;
    this.#to = to;
    this.#pieces = new PiecewiseJson({ http: chunks, route: to.route }, ['{"result":', "}\n"]);
  }

  message(parts: readonly Uint8Array[]): boolean {
    this.#begin();
    return this.#to.http.write(`{"result":${jsonOf(this.#to.route, whole(parts))}}\n`);
  }

  piece(parts: readonly Uint8Array[], restBytes: number): boolean {
    this.#begin();
    return this.#pieces.write(parts, restBytes);
  }

  #begin(): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#to.http.head(200, [...successHeaders, ...this.#to.common]);
  }

  end(status: Status): void {
    if (status.code !== Code.OK && !this.#hasBegun)
      return refuse(this.#to.http, streamRefusalOf(status), this.#to.common);
    this.#begin();
    // An unfinished message is dropped if it is still buffered. If part of it was sent, its line has to be terminated.
    if (this.#pieces.isUnfinished && this.#chunks.release() === "") this.#to.http.write("\n");
    if (status.code !== Code.OK) this.#to.http.write(errorLine(status));
    this.#to.http.end();
  }
}
