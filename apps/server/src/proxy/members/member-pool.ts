import {
  type Client,
  ClientError,
  createClient,
  type KeepAlivePings,
  type PersistentStream,
  type PersistentStreamHooks,
} from "@quorate/client";
import { effectOf, originalMessage, StatusCode } from "@quorate/client/internal";
import type { Clock } from "@quorate/common";
import type { MessageCodec } from "@quorate/proto";
import type { Status } from "@quorate/transport";
import { type MemberTls, MemberTransport } from "./member-transport.js";
import { LatestHeader } from "./latest-header.js";

/** How the members are reached. */
export type MemberPoolOptions = Readonly<{
  endpoints: readonly string[];
  tls: MemberTls | undefined;
  pings: KeepAlivePings | undefined;
  /** The size limits of a request to a member, and of a response. */
  sendBytesMax: number;
  receiveBytesMax: number;
}>;

/** A call that waits for a connection tries another member after this time. */
const connectTimeoutMs = 2_000;

/** The client's metadata, timeout and cancellation for a forwarded call. */
export type ForwardOptions = Readonly<{
  metadata: Readonly<Record<string, string>>;
  /** Infinity for no timeout. */
  timeoutMs: number;
  signal: AbortSignal;
}>;

/** A message that is forwarded without being decoded. */
type RawMessage = { bytes: Uint8Array };

const rawCodec: MessageCodec<RawMessage> = {
  name: "bytes",
  create: ({ bytes = new Uint8Array(0) } = {}) => ({ bytes }),
  encode: ({ bytes = new Uint8Array(0) }) => bytes,
  encodePooled: ({ bytes = new Uint8Array(0) }) => bytes,
  write: ({ bytes = new Uint8Array(0) }, writer) => writer.raw(bytes),
  decode: (bytes) => ({ bytes }),
};

/** The members behind a proxy. Calls are spread in turn over those that respond. */
export class MemberPool {
  readonly latestHeader = new LatestHeader();
  readonly client: Client;
  /** How many connections have been opened for unary calls. Each may be the first to a restored cluster. */
  connectionCount = 0;
  readonly #options: MemberPoolOptions;

  /** @throws ClientError for endpoints and certificates that cannot be used. */
  constructor(options: MemberPoolOptions, { clock }: { clock: Clock }) {
    this.#options = options;
    const onConnected = () => {
      this.connectionCount += 1;
    };
    this.client = createClient(
      {
        endpoints: options.endpoints,
        // `MemberTransport` has the settings. The client only needs to know that endpoints are encrypted.
        tls: options.tls && {},
        // Try each member once, and the first once more. Further retries are left to the proxy's client.
        attemptsMax: options.endpoints.length + 1,
        retryBackoff: { firstMs: 20, maxMs: 200 },
      },
      {
        clock: { nowMs: () => clock.monotonicMs(), after: (delayMs, run) => clock.after(delayMs, run) },
        transport: (endpoint) =>
          new MemberTransport(endpoint, { ...options, connectTimeoutMs }, { clock, onConnected }),
      },
    );
  }

  /** Sends a unary call to a member. @throws ClientError */
  async call(path: string, message: Uint8Array, forwardOptions: ForwardOptions): Promise<Uint8Array> {
    this.#checkSent(message);
    // The effect says whether the method changes anything, which decides whether a failed call may be retried.
    const effect = effectOf(path);
    const { bytes } = await this.client.call(
      { path, request: rawCodec, answer: rawCodec, effect },
      { bytes: message },
      forwardOptions,
    );
    this.#checkReceived(bytes);
    this.latestHeader.recordFromResponse(bytes);
    return bytes;
  }

  /** Sends a server-streaming call. Leaving the loop cancels it. @throws ClientError */
  async *stream(
    path: string,
    message: Uint8Array,
    forwardOptions: ForwardOptions,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    this.#checkSent(message);
    for await (const { bytes } of this.client.stream(
      { path, request: rawCodec, answer: rawCodec },
      { bytes: message },
      forwardOptions,
    )) {
      this.#checkReceived(bytes);
      yield bytes;
    }
  }

  /** A bidirectional stream that is reopened whenever it breaks. */
  keepStream(path: string, metadata: Readonly<Record<string, string>>, hooks: PersistentStreamHooks): PersistentStream {
    return this.client.keepStream(path, { metadata }, hooks);
  }

  #checkSent({ length }: Uint8Array): void {
    const { sendBytesMax } = this.#options;
    if (length > sendBytesMax) throw tooLarge(`trying to send message larger than max (${length} vs. ${sendBytesMax})`);
  }

  #checkReceived({ length }: Uint8Array): void {
    const { receiveBytesMax } = this.#options;
    if (length > receiveBytesMax)
      throw tooLarge(`grpc: received message larger than max (${length} vs. ${receiveBytesMax})`);
  }
}

function tooLarge(message: string): ClientError {
  return new ClientError({ code: "etcd/resource-exhausted", status: StatusCode.ResourceExhausted, message });
}

/** The status that a client gets for a failed call: the member's own status and message, or the transport's error. */
export function statusOf(error: unknown): Status {
  if (!(error instanceof ClientError)) throw error;
  const { status: code = StatusCode.Unavailable, message } = error;
  if (message === "") return { code, message: "the connection to the member is lost" };
  return { code, message: originalMessage(error) };
}
