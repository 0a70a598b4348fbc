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
import { SeenHeader } from "./seen-header.js";

/** How the members are reached. */
export type MembersOptions = Readonly<{
  endpoints: readonly string[];
  tls: MemberTls | undefined;
  pings: KeepAlivePings | undefined;
  /** Largest request to a member, and largest answer. */
  sendBytesMax: number;
  receiveBytesMax: number;
}>;

/** A call that waits for a connection tries another member after this time. */
const connectTimeoutMs = 2_000;

/** What goes with a call: the client's metadata, and how long it waits. */
export type Passage = Readonly<{
  metadata: Readonly<Record<string, string>>;
  /** Infinity: as long as it takes. */
  timeoutMs: number;
  signal: AbortSignal;
}>;

/** A message that nobody here looks into. */
type Raw = { bytes: Uint8Array };

const raw: MessageCodec<Raw> = {
  name: "bytes",
  create: ({ bytes = new Uint8Array(0) } = {}) => ({ bytes }),
  encode: ({ bytes = new Uint8Array(0) }) => bytes,
  encodePooled: ({ bytes = new Uint8Array(0) }) => bytes,
  write: ({ bytes = new Uint8Array(0) }, writer) => writer.raw(bytes),
  decode: (bytes) => ({ bytes }),
};

/** The members behind a proxy. Calls take turns over those that answer. */
export class Members {
  readonly seen = new SeenHeader();
  readonly client: Client;
  readonly #options: MembersOptions;

  /** @throws ClientError for endpoints and certificates that cannot be used. */
  constructor(options: MembersOptions, { clock }: { clock: Clock }) {
    this.#options = options;
    this.client = createClient(
      {
        endpoints: options.endpoints,
        tls: options.tls,
        // Each member once, and the first once more: whoever asked can repeat by himself.
        attemptsMax: options.endpoints.length + 1,
        retryBackoff: { firstMs: 20, maxMs: 200 },
      },
      {
        clock: { nowMs: () => clock.monotonicMs(), after: (delayMs, run) => clock.after(delayMs, run) },
        transport: (endpoint) => new MemberTransport(endpoint, { ...options, connectTimeoutMs }, { clock }),
      },
    );
  }

  /** Asks a member. @throws ClientError */
  async call(path: string, message: Uint8Array, passage: Passage): Promise<Uint8Array> {
    this.#checkSent(message);
    const effect = effectOf(path);
    const { bytes } = await this.client.call({ path, request: raw, answer: raw, effect }, { bytes: message }, passage);
    this.#checkReceived(bytes);
    this.seen.noteAnswer(bytes);
    return bytes;
  }

  /** Reads an answer of many messages. Leaving the loop ends it. @throws ClientError */
  async *stream(path: string, message: Uint8Array, passage: Passage): AsyncGenerator<Uint8Array, void, undefined> {
    this.#checkSent(message);
    for await (const { bytes } of this.client.stream(
      { path, request: raw, answer: raw },
      { bytes: message },
      passage,
    )) {
      this.#checkReceived(bytes);
      yield bytes;
    }
  }

  /** A stream of both directions that is opened again whenever it breaks. */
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

/** What a client is told of a call that failed: the member's own status and words, or what happened on the way there. */
export function statusOf(error: unknown): Status {
  if (!(error instanceof ClientError)) throw error;
  const { status: code = StatusCode.Unavailable, message } = error;
  if (message === "") return { code, message: "the connection to the member is lost" };
  return { code, message: originalMessage(error) };
}
