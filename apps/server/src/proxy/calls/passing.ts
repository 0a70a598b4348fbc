import type { Clock } from "@quorate/common";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import type { ServerCall } from "@quorate/transport/internal";
import type { KeyChange } from "../keys/namespaced-calls.js";
import { passedOn } from "../members/caller-identity.js";
import { type Members, type Passage, statusOf } from "../members/members.js";

/** `keys` maps a method's path to the rewriting of its keys for the proxy's namespace. */
export type PassingPorts = Readonly<{ members: Members; clock: Clock; keys: ReadonlyMap<string, KeyChange> }>;

/** Forwards unary and server-streaming calls to a member, and their responses to the client. */
export class Passing {
  readonly #members: Members;
  readonly #clock: Clock;
  readonly #keys: ReadonlyMap<string, KeyChange>;

  constructor({ members, clock, keys }: PassingPorts) {
    this.#members = members;
    this.#clock = clock;
    this.#keys = keys;
  }

  /** A copy of a client's request, with the namespace prefix added to its keys. */
  requestOf(call: ServerCall, message: Uint8Array): Uint8Array {
    const copy = new Uint8Array(message);
    return this.#keys.get(call.path)?.request(copy) ?? copy;
  }

  /** Sends a member's response to the client, with the namespace prefix removed. */
  reply(call: UnaryCall, answer: Uint8Array): void {
    call.reply(this.#answerOf(call, answer));
  }

  /** Forwards a unary call to a member. @throws ClientError */
  ask(call: ServerCall, request: Uint8Array): Promise<Uint8Array> {
    return this.#members.call(call.path, request, this.#passageOf(call).passage);
  }

  /** Forwards a server-streaming call, with backpressure from the client. */
  async stream(call: StreamCall, request: Uint8Array): Promise<void> {
    const { passage, whenOver } = this.#passageOf(call);
    let go: (() => void) | undefined;
    call.onDrain(() => go?.());
    try {
      for await (const message of this.#members.stream(call.path, request, passage)) {
        const hasRoom = call.send(this.#answerOf(call, message));
        if (!hasRoom) {
          const room = new Promise<void>((resolve) => {
            go = resolve;
          });
          await Promise.race([room, whenOver]);
        }
        if (call.isOver) return;
      }
      call.end();
    } catch (error) {
      call.fail(statusOf(error));
    }
  }

  #answerOf(call: ServerCall, answer: Uint8Array): Uint8Array {
    return this.#keys.get(call.path)?.answer(answer) ?? answer;
  }

  #passageOf(call: ServerCall): { passage: Passage; whenOver: Promise<void> } {
    const over = new AbortController();
    const { deadlineMs } = call;
    const timeoutMs = deadlineMs === undefined ? Number.POSITIVE_INFINITY : deadlineMs - this.#clock.monotonicMs();
    const whenOver = new Promise<void>((resolve) => {
      call.onCancel(() => {
        over.abort();
        resolve();
      });
    });
    return { passage: { metadata: passedOn(call.metadata), timeoutMs, signal: over.signal }, whenOver };
  }
}
