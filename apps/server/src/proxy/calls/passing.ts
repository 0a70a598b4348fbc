import type { Clock } from "@quorate/common";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import type { CallEnd } from "@quorate/transport/internal";
import type { KeyChange } from "../keys/namespaced-calls.js";
import { passedOn } from "../members/caller-identity.js";
import { type Members, type Passage, statusOf } from "../members/members.js";

/** What carrying a call needs. */
export type PassingPorts = Readonly<{ members: Members; clock: Clock; keys: ReadonlyMap<string, KeyChange> }>;

/** Carries single calls and answers of many messages to a member and back. */
export class Passing {
  readonly #members: Members;
  readonly #clock: Clock;
  readonly #keys: ReadonlyMap<string, KeyChange>;

  constructor({ members, clock, keys }: PassingPorts) {
    this.#members = members;
    this.#clock = clock;
    this.#keys = keys;
  }

  /** A client's request with its keys as the store has them, in bytes of its own. */
  requestOf(call: CallEnd, message: Uint8Array): Uint8Array {
    const copy = new Uint8Array(message);
    return this.#keys.get(call.path)?.request(copy) ?? copy;
  }

  /** Answers a call with a member's answer. */
  reply(call: UnaryCall, answer: Uint8Array): void {
    call.reply(this.#answerOf(call, answer));
  }

  /** Asks a member. @throws ClientError */
  ask(call: CallEnd, request: Uint8Array): Promise<Uint8Array> {
    return this.#members.call(call.path, request, this.#passageOf(call).passage);
  }

  /** Carries an answer of many messages, as fast as the client takes them. */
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

  #answerOf(call: CallEnd, answer: Uint8Array): Uint8Array {
    return this.#keys.get(call.path)?.answer(answer) ?? answer;
  }

  #passageOf(call: CallEnd): { passage: Passage; whenOver: Promise<void> } {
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
