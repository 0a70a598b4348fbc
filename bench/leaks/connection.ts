// One gRPC connection without failover, so that each call reaches the member that it names.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { connect, type SecureContext, type TLSSocket } from "node:tls";
import { RealClock } from "@quorate/common";
import { codecOf, type MethodDescriptor, services } from "@quorate/proto";
import { type CallChannel, createCallChannel, type Status } from "@quorate/transport";
import type { CallOutcome, CallStream } from "@quorate/transport/internal";

export type Origin = Readonly<{ address?: string; program?: string }>;
export type CallOptions = Readonly<{ headers?: Record<string, string>; timeoutMs?: number; signal?: AbortSignal }>;
/** `first` has the first response, or undefined if the call has ended without one. */
export type Stream<Response> = Disposable &
  Readonly<{ call: CallStream; first: Promise<Response | undefined>; ended: Promise<Status> }>;

/** By names such as `KV/Put`. */
export const methods: ReadonlyMap<string, MethodDescriptor> = new Map(
  [...services.values()].flatMap((service) => service.methods.map((one) => [one.path.replace(/.*\./, ""), one])),
);

const attemptsMax = 100;
const clock = new RealClock();
const noHeaders = new Map<string, string>();
const metadataOf = ({ headers }: CallOptions) => (headers ? new Map(Object.entries(headers)) : noHeaders);
const pathOf = (method: string): string => methods.get(method)?.path ?? `/${method}`;
const methodOf = (name: string): MethodDescriptor => methods.get(name) ?? assert.fail(`there is no method ${name}`);

export const encode = (method: string, request: object): Uint8Array =>
  request instanceof Uint8Array ? request : codecOf(methodOf(method).request).encodePooled(request);

export class Connection implements Disposable {
  readonly #channel: CallChannel;
  readonly #lasting = new Map<string, CallStream>();
  #socket: TLSSocket | undefined;

  constructor(
    port: number,
    secureContext: SecureContext,
    { address = "127.0.0.1", program = "grpc-go/1.80.0" }: Origin,
  ) {
    const open = async (): Promise<TLSSocket> => {
      const socket = connectTcp({ host: "127.0.0.1", port, localAddress: address, noDelay: true });
      this.#socket = connect({ socket, host: "127.0.0.1", secureContext, ALPNProtocols: ["h2"] });
      await once(this.#socket, "secureConnect");
      return this.#socket;
    };
    const limits = { connectTimeoutMs: 60_000, answerBytesMax: 2 ** 26 };
    this.#channel = createCallChannel(
      { scheme: "https", authority: `127.0.0.1:${port}`, userAgent: program, connect: open, ...limits },
      { clock },
    );
  }

  /** @param request the fields of the method's message, or raw bytes. */
  async attempt(method: string, request: object, options: CallOptions = {}): Promise<CallOutcome> {
    const { timeoutMs = 120_000, signal } = options;
    const call = {
      path: pathOf(method),
      metadata: metadataOf(options),
      message: encode(method, request),
      timeoutMs,
      signal,
    };
    for (let attempts = 1; ; attempts++) {
      const outcome = await this.#channel.call(call);
      // Like etcd's client, it repeats a request that has overlapped with a change of any user or role.
      const isOutdated = outcome.kind === "failed" && outcome.failure.message.endsWith("auth store is old");
      if (!isOutdated || attempts === attemptsMax) return outcome;
    }
  }

  /** @throws if the call fails. */
  async call<Response = unknown>(method: string, request: object = {}, options?: CallOptions): Promise<Response> {
    const outcome = await this.attempt(method, request, options);
    if (outcome.kind === "failed") throw new Error(`${method} has failed: ${outcome.failure.message}`);
    return codecOf(methodOf(method).response).decode(outcome.message) as Response;
  }

  /** @throws unless the call fails for that reason. */
  async refused(reason: RegExp, method: string, request: object, options?: CallOptions): Promise<void> {
    const outcome = await this.attempt(method, request, options);
    const result = outcome.kind === "failed" ? outcome.failure.message : "success";
    assert.ok(reason.test(result), `${method} should have been refused with ${reason}: ${result}`);
  }

  /** Sends the requests and leaves the call open. `ended` has its status, and stays pending after a cancellation. */
  stream<Response = unknown>(method: string, requests: readonly object[], options: CallOptions = {}): Stream<Response> {
    const [first, ended] = [Promise.withResolvers<Response | undefined>(), Promise.withResolvers<Status>()];
    let hasResponse = false;
    const call = this.#channel.stream(
      { path: pathOf(method), metadata: metadataOf(options) },
      {
        message(bytes) {
          if (!hasResponse) first.resolve(codecOf(methodOf(method).response).decode(bytes) as Response);
          hasResponse = true;
        },
        ended(status) {
          first.resolve(undefined);
          ended.resolve(status);
        },
      },
    );
    for (const request of requests) call.write(encode(method, request));
    if (requests.length > 0 && !methodOf(method).clientStreaming) call.end();
    return { call, first: first.promise, ended: ended.promise, [Symbol.dispose]: () => call.cancel() };
  }

  /** Reads a stream of responses to its end. @throws if the call fails. */
  async finish(method: string, request: object = {}): Promise<void> {
    const { code, message } = await this.stream(method, [request]).ended;
    assert.ok(code === 0, `${method} has failed: ${message}`);
  }

  /** Sends on a stream that stays open across checkpoints, so that whatever accumulates in it is measured. */
  send(method: string, request: object): void {
    if (!this.#lasting.has(method)) {
      const { call, ended } = this.stream(method, []);
      this.#lasting.set(method, call);
      void ended.then(() => this.#lasting.delete(method));
    }
    this.#lasting.get(method)?.write(encode(method, request));
  }

  /** Closes the socket without ending its calls, as a client that is killed does. */
  [Symbol.dispose](): void {
    this.#socket?.destroy();
    this.#channel.close();
  }
}
