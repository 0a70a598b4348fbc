// Calls a member by gRPC or through the JSON gateway, and keeps only outlines of the responses.
import assert from "node:assert/strict";
import { request as httpRequest } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import { grpcMessage } from "@quorate/bench/load/wire.mjs";
import { codecOf, jsonCodecOf, type MethodDescriptor, services } from "@quorate/proto";
import { GrpcOutliner } from "./grpc-outliner.ts";
import { JsonOutliner } from "./json-outliner.ts";
import type { Outline } from "./outline.ts";

/** A call ended with an error status. */
export class Rejection extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(`${message} (code ${code})`);
    this.code = code;
  }
}

/** `ended` is rejected if the call fails or takes too long, and fulfilled if it succeeds or is cancelled. */
export type Call = Readonly<{ write(message: Uint8Array): void; cancel(): void; ended: Promise<void> }>;
/** `bytes` is the encoded size of a gRPC message, and 0 for JSON. */
type Listener = (outline: Outline, bytes: number) => void;
export type Protocol = "gRPC" | "JSON";

const windowBytes = 4 * 2 ** 20;

function methodOf(name: string): MethodDescriptor {
  const [service, method] = name.split("/");
  const found = services.get(`etcdserverpb.${service}`)?.methods.find((one) => one.name === method);
  assert.ok(found, `no method ${name}`);
  return found;
}

export class Client {
  readonly #port: number;
  readonly #timeoutMs: number;
  #session: ClientHttp2Session | undefined;

  constructor(port: number, timeoutMs: number) {
    this.#port = port;
    this.#timeoutMs = timeoutMs;
  }

  /** Sends one request to a method such as "KV/Range". @returns all messages of the response. */
  async all(method: string, message: Uint8Array, protocol: Protocol = "gRPC"): Promise<Outline[]> {
    const outlines: Outline[] = [];
    await this.open(method, message, (outline) => outlines.push(outline), protocol).ended;
    return outlines;
  }

  async unary(method: string, message: Uint8Array = new Uint8Array(0), protocol?: Protocol): Promise<Outline> {
    const outlines = await this.all(method, message, protocol);
    assert.equal(outlines.length, 1, `${method} has ${outlines.length} responses`);
    return outlines[0] as Outline;
  }

  open(method: string, message: Uint8Array, listener: Listener, protocol: Protocol = "gRPC"): Call {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const finish = (error?: unknown): void => (error === undefined ? resolve() : reject(error));
    const parts = [methodOf(method), message, listener, finish] as const;
    const { write, destroy } = protocol === "gRPC" ? this.#startGrpc(...parts) : this.#startJson(...parts);
    const timer = setTimeout(() => finish(new Error(`${method} took over ${this.#timeoutMs} ms`)), this.#timeoutMs);
    const ended = promise.finally(() => {
      clearTimeout(timer);
      destroy();
    });
    // The caller may be busy with something else when a stream fails.
    ended.catch(() => {});
    return { write, cancel: resolve, ended };
  }

  close(): void {
    this.#session?.destroy();
  }

  #connection(): ClientHttp2Session {
    if (this.#session === undefined || this.#session.destroyed || this.#session.closed) {
      const settings = { initialWindowSize: windowBytes, maxFrameSize: 2 ** 18 };
      this.#session = connect(`http://127.0.0.1:${this.#port}`, { maxSessionMemory: 1000, settings }, (session) => {
        if (!session.destroyed) session.setLocalWindowSize(4 * windowBytes);
      });
      // Its streams report the error.
      this.#session.on("error", () => {});
    }
    return this.#session;
  }

  #startGrpc(method: MethodDescriptor, message: Uint8Array, listener: Listener, finish: (error?: unknown) => void) {
    const outliner = new GrpcOutliner(method.response, listener);
    const headers = { ":method": "POST", ":path": method.path, "content-type": "application/grpc", te: "trailers" };
    const stream = this.#connection().request(headers);
    let status: Record<string, unknown> = {};
    const note = (received: Record<string, unknown>): void => {
      status = received;
    };
    stream.on("response", note).on("trailers", note).on("error", finish);
    stream.on("data", (chunk: Buffer) => guard(() => outliner.push(chunk), finish));
    const conclude = (): void => {
      const code = status["grpc-status"];
      if (code === undefined) finish(new Error(`${method.name} ended without a status`));
      else if (code !== "0") finish(new Rejection(Number(code), decodeURIComponent(String(status["grpc-message"]))));
      else finish(outliner.isBetweenMessages ? undefined : new Error(`${method.name} ended within a message`));
    };
    stream.on("end", conclude).on("close", conclude);
    const write = (bytes: Uint8Array): void => void (stream.writable && stream.write(grpcMessage(bytes)));
    write(message);
    if (!method.clientStreaming) stream.end();
    return { write, destroy: () => stream.destroy() };
  }

  #startJson(method: MethodDescriptor, message: Uint8Array, listener: Listener, finish: (error?: unknown) => void) {
    const target = { host: "127.0.0.1", port: this.#port, method: "POST", path: method.http[0]?.path, agent: false };
    const request = httpRequest(target, (response) => {
      const outliner = new JsonOutliner((line) => {
        const error = response.statusCode === 200 ? (line.error as Outline | undefined) : line;
        if (error !== undefined) finish(new Rejection(Number(error.code), String(error.message)));
        else listener(method.serverStreaming ? (line.result as Outline) : line, 0);
      });
      response.setEncoding("latin1").on("error", finish);
      response.on("data", (chunk: string) => guard(() => outliner.push(chunk), finish));
      response.on("end", () => {
        guard(() => outliner.end(), finish);
        finish();
      });
    });
    request
      .on("error", finish)
      .end(jsonCodecOf(method.request).format(codecOf(method.request).decode(message) as object));
    return { write: () => assert.fail("a JSON call has one request"), destroy: () => request.destroy() };
  }
}

function guard(work: () => void, fail: (error: unknown) => void): void {
  try {
    work();
  } catch (error) {
    fail(error);
  }
}
