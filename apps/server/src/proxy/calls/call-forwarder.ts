import type { KeyRewriter } from "@quorate/client/internal";
import type { Clock } from "@quorate/common";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import type { ServerCall } from "@quorate/transport/internal";
import { forwardedMetadata } from "../members/caller-identity.js";
import { type MemberPool, type ForwardOptions, statusOf } from "../members/member-pool.js";

/** `keys` maps a method's path to the rewriting of its keys for the proxy's namespace. */
export type CallForwarderPorts = Readonly<{
  members: MemberPool;
  clock: Clock;
  keys: ReadonlyMap<string, KeyRewriter>;
}>;

/** Forwards unary and server-streaming calls to a member, and their responses to the client. */
export class CallForwarder {
  readonly #members: MemberPool;
  readonly #clock: Clock;
  readonly #keyRewriters: ReadonlyMap<string, KeyRewriter>;

  constructor({ members, clock, keys: keyRewriters }: CallForwarderPorts) {
    this.#members = members;
    this.#clock = clock;
    this.#keyRewriters = keyRewriters;
  }

  /** A copy of a client's request, with the namespace prefix added to its keys. */
  requestOf(call: ServerCall, message: Uint8Array): Uint8Array {
    const copy = new Uint8Array(message);
    return this.#keyRewriters.get(call.path)?.request(copy) ?? copy;
  }

  /** Sends a member's response to the client, with the namespace prefix removed. */
  reply(call: UnaryCall, response: Uint8Array): void {
    call.reply(this.#responseOf(call, response));
  }

  /** Forwards a unary call to a member. @throws ClientError */
  forward(call: ServerCall, request: Uint8Array): Promise<Uint8Array> {
    return this.#members.call(call.path, request, this.#forwardOptionsOf(call).forwardOptions);
  }

  /** Forwards a server-streaming call, with backpressure from the client. */
  async stream(call: StreamCall, request: Uint8Array): Promise<void> {
    const { forwardOptions, whenCancelled } = this.#forwardOptionsOf(call);
    let onDrained: (() => void) | undefined;
    call.onDrain(() => onDrained?.());
    try {
      for await (const message of this.#members.stream(call.path, request, forwardOptions)) {
        const hasCapacity = call.send(this.#responseOf(call, message));
        if (!hasCapacity) {
          const drained = new Promise<void>((resolve) => {
            onDrained = resolve;
          });
          await Promise.race([drained, whenCancelled]);
        }
        if (call.isOver) return;
      }
      call.end();
    } catch (error) {
      call.fail(statusOf(error));
    }
  }

  #responseOf(call: ServerCall, response: Uint8Array): Uint8Array {
    return this.#keyRewriters.get(call.path)?.response(response) ?? response;
  }

  #forwardOptionsOf(call: ServerCall): { forwardOptions: ForwardOptions; whenCancelled: Promise<void> } {
    const cancellation = new AbortController();
    const { deadlineMs } = call;
    const timeoutMs = deadlineMs === undefined ? Number.POSITIVE_INFINITY : deadlineMs - this.#clock.monotonicMs();
    const whenCancelled = new Promise<void>((resolve) => {
      call.onCancel(() => {
        cancellation.abort();
        resolve();
      });
    });
    return {
      forwardOptions: { metadata: forwardedMetadata(call.metadata), timeoutMs, signal: cancellation.signal },
      whenCancelled,
    };
  }
}
