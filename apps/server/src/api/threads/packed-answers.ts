import { deserialize, serialize } from "node:v8";
import type { MemberId } from "@quorate/common";
import type { FromCore, ApiState } from "../../core/contract/core-link.js";
import { type ServiceCause, serviceCauses, type ServiceLevel } from "../../core/contract/service-level.js";
import { BytePacker, ByteUnpacker } from "./byte-packer.js";

const Kind = { other: 0, reply: 1, chunk: 2, lastChunk: 3, watch: 4, state: 5, piece: 6, watchPiece: 7 } as const;

/** The flag bits of an encoded `FrontState`. */
const State = {
  leader: 1,
  learner: 2,
  needsCallers: 4,
  quota: 8,
  room: 16,
  pressure: 32,
  memory: 64,
  impaired: 128,
} as const;

/** Encodes a batch of messages from the core to an API thread. */
export class AnswerPacker {
  readonly #packer = new BytePacker();

  get isEmpty(): boolean {
    return this.#packer.isEmpty;
  }

  take(): ArrayBuffer {
    return this.#packer.take();
  }

  add(message: FromCore): void {
    const packer = this.#packer;
    switch (message.kind) {
      case "reply":
        packer.byte(Kind.reply);
        packer.number(message.serial);
        return packer.joined(message.parts);
      case "chunk":
        packer.byte(message.last ? Kind.lastChunk : Kind.chunk);
        packer.number(message.serial);
        return packer.joined(message.parts);
      case "piece":
        packer.byte(Kind.piece);
        packer.number(message.serial);
        packer.number(message.remainingBytes);
        return packer.joined(message.parts);
      case "watch":
        packer.byte(message.remainingBytes === undefined ? Kind.watch : Kind.watchPiece);
        packer.number(message.stream);
        if (message.remainingBytes !== undefined) packer.number(message.remainingBytes);
        return packer.joined(message.parts);
      case "state":
        return this.#addState(message.state);
      case "fail":
        packer.byte(Kind.other);
        return packer.bytes(serialize(message));
    }
  }

  #addState({ leader, quotaBytes, ...state }: ApiState): void {
    const packer = this.#packer;
    packer.byte(Kind.state);
    packer.byte(
      (leader === undefined ? 0 : State.leader) |
        (state.isLearner ? State.learner : 0) |
        (state.isAuthEnabled ? State.needsCallers : 0) |
        (quotaBytes === undefined ? 0 : State.quota) |
        (state.hasFreeSpace ? State.room : 0) |
        (state.hasMemory ? State.memory : 0) |
        (state.hasMemoryPressure ? State.pressure : 0) |
        (state.isImpaired ? State.impaired : 0),
    );
    if (leader !== undefined) packer.identity(leader);
    if (quotaBytes !== undefined) packer.number(quotaBytes);
    packer.number(state.databaseBytes);
    packer.number(state.applyBacklog);
    packer.byte(state.service.level);
    packer.byte(serviceCauses.indexOf(state.service.cause));
    packer.byte(Number(state.service.endsLeaderStreams));
  }
}

/** Reads what `AnswerPacker` has packed, and hands each message to `take`, in order. */
export function readAnswers(packed: ArrayBuffer, take: (message: FromCore) => void): void {
  const unpacker = new ByteUnpacker(packed);
  while (!unpacker.isAtEnd) take(nextAnswer(unpacker));
}

function nextAnswer(unpacker: ByteUnpacker): FromCore {
  const kind = unpacker.byte();
  switch (kind) {
    case Kind.reply:
      return { kind: "reply", serial: unpacker.number(), parts: [unpacker.bytes()] };
    case Kind.chunk:
    case Kind.lastChunk:
      return { kind: "chunk", serial: unpacker.number(), parts: [unpacker.bytes()], last: kind === Kind.lastChunk };
    case Kind.watch:
      return { kind: "watch", stream: unpacker.number(), parts: [unpacker.bytes()] };
    case Kind.piece:
      return { kind: "piece", serial: unpacker.number(), remainingBytes: unpacker.number(), parts: [unpacker.bytes()] };
    case Kind.watchPiece:
      return { kind: "watch", stream: unpacker.number(), remainingBytes: unpacker.number(), parts: [unpacker.bytes()] };
    case Kind.state:
      return { kind: "state", state: readState(unpacker) };
    default:
      return deserialize(unpacker.bytes()) as FromCore;
  }
}

function readState(unpacker: ByteUnpacker): ApiState {
  const says = unpacker.byte();
  return {
    leader: says & State.leader ? (unpacker.identity() as MemberId) : undefined,
    quotaBytes: says & State.quota ? unpacker.number() : undefined,
    databaseBytes: unpacker.number(),
    applyBacklog: unpacker.number(),
    service: {
      level: unpacker.byte() as ServiceLevel,
      cause: serviceCauses[unpacker.byte()] as ServiceCause,
      endsLeaderStreams: unpacker.byte() === 1,
    },
    isLearner: (says & State.learner) !== 0,
    isAuthEnabled: (says & State.needsCallers) !== 0,
    hasMemory: (says & State.memory) !== 0,
    hasFreeSpace: (says & State.room) !== 0,
    hasMemoryPressure: (says & State.pressure) !== 0,
    isImpaired: (says & State.impaired) !== 0,
  };
}
