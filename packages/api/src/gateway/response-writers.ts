// Converts the protobuf responses of gRPC handlers to the JSON gateway's HTTP responses.
import { Code, type LocalReplies, type Status } from "@quorate/transport";
import type { HeaderPairs, HttpCall } from "@quorate/transport/internal";
import { JsonStream } from "./json-stream.js";
import { type DeferForClient, jsonSlices, sendSlices, sliceBytes } from "./large-response.js";
import { errorLine, type ErrorResponse, errorResponseOf, streamErrorResponseOf } from "./error-responses.js";
import type { Route } from "./routes.js";
import { usesChunkedEncoding, type ChunkAssembler } from "./chunk-assembler.js";

const successHeaders: HeaderPairs = [
  ["content-type", "application/json"],
  ["grpc-metadata-content-type", "application/grpc"],
];

/** Sends an error response, with the headers that every response carries. */
export function sendError(http: HttpCall, rejection: ErrorResponse, commonHeaders: HeaderPairs): void {
  http.answer(rejection.status, [...rejection.headers, ...commonHeaders], rejection.body);
}

/** The HTTP call that a response is written to, and what its writer needs. */
export type ResponseTarget = Readonly<{
  http: HttpCall;
  route: Route;
  /** Headers that every response carries, such as those for CORS. */
  commonHeaders: HeaderPairs;
  /** Runs work later, within the client's fair share of the thread. */
  defer: DeferForClient;
  /** Notifies the gRPC handler that the send buffer has drained. */
  resume(): void;
}>;

/** Messages of at least this size are converted to JSON incrementally. */
const largeBytes = 4 * sliceBytes;

/**
 * A longer body is sent as one chunk without a Content-Length, as by Go's HTTP server. The Perl client Net::Etcd parses
 * the first piece that its HTTP library delivers, which is a whole chunk, but otherwise only what one read of the
 * socket has returned.
 */
const contentLengthMax = 2048;

function concatParts(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
}

/** A message as JSON. */
function jsonOf(route: Route, bytes: Uint8Array): string {
  return route.response.json.format(route.response.wire.decode(bytes) as object);
}

type JsonTarget = Readonly<{ http: Pick<HttpCall, "write">; route: Route }>;

/** Writes the JSON of a protobuf message that arrives in chunks. */
class IncrementalJsonWriter {
  readonly #target: JsonTarget;
  /** The text that is written before and after the JSON of each message. */
  readonly #envelope: readonly [before: string, after: string];
  #stream: JsonStream | undefined;

  constructor(target: JsonTarget, envelope: readonly [before: string, after: string]) {
    this.#target = target;
    this.#envelope = envelope;
  }

  /** True from the first chunk of a message until its last. */
  get isUnfinished(): boolean {
    return this.#stream !== undefined;
  }

  write(parts: readonly Uint8Array[], remainingBytes: number): boolean {
    const { http, route } = this.#target;
    const bytes = concatParts(parts);
    const [before, after] = this.#envelope;
    let text = this.#stream === undefined ? before : "";
    this.#stream ??= new JsonStream(route.responseType, bytes.length + remainingBytes, sliceBytes);
    for (const json of this.#stream.push(bytes)) text += json;
    if (remainingBytes > 0) return http.write(text, { isPart: true });
    this.#stream = undefined;
    return http.write(text + after);
  }
}

/** Writes the single message of a unary call. */
export class UnaryResponseWriter implements LocalReplies {
  readonly #target: ResponseTarget;
  /** Collects the JSON of a message, so that it leaves as one HTTP chunk. */
  readonly #assembler: ChunkAssembler;
  #jsonWriter: IncrementalJsonWriter | undefined;

  constructor(target: ResponseTarget, assembler: ChunkAssembler) {
    this.#assembler = assembler;
    this.#target = target;
  }

  message(parts: readonly Uint8Array[]): boolean {
    const { http, route, commonHeaders, defer } = this.#target;
    const headers = [...successHeaders, ...commonHeaders];
    const bytes = concatParts(parts);
    if (bytes.length >= largeBytes) {
      http.head(200, headers);
      this.#assembler.expect(bytes.length);
      sendSlices(http, this.#assembler, jsonSlices(route, bytes), defer);
      return true;
    }
    const json = jsonOf(route, bytes);
    if (json.length <= contentLengthMax || !usesChunkedEncoding(http)) http.answer(200, headers, json);
    else {
      http.head(200, headers);
      http.write(json);
      http.end();
    }
    return true;
  }

  /** Writes the next part of a message that is too large to arrive at once. */
  piece(parts: readonly Uint8Array[], remainingBytes: number): boolean {
    const { http, route, commonHeaders, resume } = this.#target;
    if (this.#jsonWriter === undefined) {
      this.#assembler.expect(parts.reduce((bytes, part) => bytes + part.length, remainingBytes));
      this.#jsonWriter = new IncrementalJsonWriter({ http: this.#assembler, route }, ["", ""]);
      http.head(200, [...successHeaders, ...commonHeaders]);
      http.onDrain(resume);
    }
    return this.#jsonWriter.write(parts, remainingBytes);
  }

  end(status: Status): void {
    const { http, commonHeaders } = this.#target;
    if (this.#jsonWriter !== undefined) {
      // The HTTP status has already been sent. The body is then invalid JSON, and its last line gives the error.
      if (this.#jsonWriter.isUnfinished) this.#assembler.write(`\n${errorLine(status)}`);
      http.end();
    } else if (status.code !== Code.OK) sendError(http, errorResponseOf(status), commonHeaders);
  }
}

/**
 * Writes one line of JSON for each message of a stream. The HTTP status is sent with the first, because the call may
 * fail before.
 */
export class StreamResponseWriter implements LocalReplies {
  readonly #target: ResponseTarget;
  readonly #jsonWriter: IncrementalJsonWriter;
  readonly #assembler: ChunkAssembler;
  #hasBegun = false;

  constructor(target: ResponseTarget, assembler: ChunkAssembler) {
    this.#assembler = assembler;
    this.#target = target;
    this.#jsonWriter = new IncrementalJsonWriter({ http: assembler, route: target.route }, ['{"result":', "}\n"]);
  }

  message(parts: readonly Uint8Array[]): boolean {
    this.#begin();
    return this.#target.http.write(`{"result":${jsonOf(this.#target.route, concatParts(parts))}}\n`);
  }

  piece(parts: readonly Uint8Array[], remainingBytes: number): boolean {
    this.#begin();
    return this.#jsonWriter.write(parts, remainingBytes);
  }

  #begin(): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#target.http.head(200, [...successHeaders, ...this.#target.commonHeaders]);
  }

  end(status: Status): void {
    if (status.code !== Code.OK && !this.#hasBegun)
      return sendError(this.#target.http, streamErrorResponseOf(status), this.#target.commonHeaders);
    this.#begin();
    // An unfinished message is dropped if it is still buffered. If part of it was sent, its line has to be terminated.
    if (this.#jsonWriter.isUnfinished && this.#assembler.release() === "") this.#target.http.write("\n");
    if (status.code !== Code.OK) this.#target.http.write(errorLine(status));
    this.#target.http.end();
  }
}
