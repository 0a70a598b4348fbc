import { deserialize, serialize } from "node:v8";
import type { MemberId } from "@quorate/common";
import {
  type ApiState,
  type FromCore,
  type ServiceCause,
  serviceCauses,
  type ServiceLevel,
} from "@quorate/core/contract";
import { BytePacker, ByteUnpacker } from "./byte-packer.js";

/** The type tag of a message. `other` is an error, which is encoded with `v8.serialize`. */
const Kind = {
  other: 0,
  response: 1,
  streamChunk: 2,
  lastStreamChunk: 3,
  watch: 4,
  state: 5,
  largeResponseChunk: 6,
  watchChunk: 7,
} as const;

/** The flag bits of an encoded `ApiState`. */
const StateFlag = {
  leader: 1,
  learner: 2,
  authEnabled: 4,
  quota: 8,
  diskSpace: 16,
  pressure: 32,
  memory: 64,
  impaired: 128,
} as const;

/**
 * Encodes a batch of messages from the core on the main thread to an API thread. `serial` is the ID of the request that
 * a message responds to.
 */
export class ResponsePacker {
  readonly #packer = new BytePacker();

  get isEmpty(): boolean {
    return this.#packer.isEmpty;
  }

  /** Returns the packed messages and starts a new batch. */
  onMessage(): ArrayBuffer {
    return this.#packer.take();
  }

  add(message: FromCore): void {
    const packer = this.#packer;
    switch (message.kind) {
      case "reply":
        packer.byte(Kind.response);
        packer.float64(message.serial);
        return packer.concatenated(message.parts);
      case "chunk":
        packer.byte(message.last ? Kind.lastStreamChunk : Kind.streamChunk);
        packer.float64(message.serial);
        return packer.concatenated(message.parts);
      case "response-part":
        packer.byte(Kind.largeResponseChunk);
        packer.float64(message.serial);
        packer.float64(message.remainingBytes);
        return packer.concatenated(message.parts);
      case "watch":
        packer.byte(message.remainingBytes === undefined ? Kind.watch : Kind.watchChunk);
        packer.float64(message.stream);
        if (message.remainingBytes !== undefined) packer.float64(message.remainingBytes);
        return packer.concatenated(message.parts);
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
      (leader === undefined ? 0 : StateFlag.leader) |
        (state.isLearner ? StateFlag.learner : 0) |
        (state.isAuthEnabled ? StateFlag.authEnabled : 0) |
        (quotaBytes === undefined ? 0 : StateFlag.quota) |
        (state.hasFreeSpace ? StateFlag.diskSpace : 0) |
        (state.hasMemory ? StateFlag.memory : 0) |
        (state.hasMemoryPressure ? StateFlag.pressure : 0) |
        (state.isImpaired ? StateFlag.impaired : 0),
    );
    if (leader !== undefined) packer.uint64(leader);
    if (quotaBytes !== undefined) packer.float64(quotaBytes);
    packer.float64(state.databaseBytes);
    packer.float64(state.applyBacklog);
    // `service` says how well the member can serve, and so whether it sends clients to other members.
    packer.byte(state.service.level);
    packer.byte(serviceCauses.indexOf(state.service.cause));
    packer.byte(Number(state.service.endsLeaderStreams));
  }
}

/** Reads what `ResponsePacker` has packed, and hands each message to `onMessage`, in order. */
export function readResponses(packed: ArrayBuffer, onMessage: (message: FromCore) => void): void {
  const unpacker = new ByteUnpacker(packed);
  while (!unpacker.isAtEnd) onMessage(nextResponse(unpacker));
}

function nextResponse(unpacker: ByteUnpacker): FromCore {
  const kind = unpacker.byte();
  switch (kind) {
    case Kind.response:
      return { kind: "reply", serial: unpacker.float64(), parts: [unpacker.bytes()] };
    case Kind.streamChunk:
    case Kind.lastStreamChunk:
      return {
        kind: "chunk",
        serial: unpacker.float64(),
        parts: [unpacker.bytes()],
        last: kind === Kind.lastStreamChunk,
      };
    case Kind.watch:
      return { kind: "watch", stream: unpacker.float64(), parts: [unpacker.bytes()] };
    case Kind.largeResponseChunk:
      return {
        kind: "response-part",
        serial: unpacker.float64(),
        remainingBytes: unpacker.float64(),
        parts: [unpacker.bytes()],
      };
    case Kind.watchChunk:
      return {
        kind: "watch",
        stream: unpacker.float64(),
        remainingBytes: unpacker.float64(),
        parts: [unpacker.bytes()],
      };
    case Kind.state:
      return { kind: "state", state: readState(unpacker) };
    default:
      return deserialize(unpacker.bytes()) as FromCore;
  }
}

function readState(unpacker: ByteUnpacker): ApiState {
  const flags = unpacker.byte();
  return {
    leader: flags & StateFlag.leader ? (unpacker.uint64() as MemberId) : undefined,
    quotaBytes: flags & StateFlag.quota ? unpacker.float64() : undefined,
    databaseBytes: unpacker.float64(),
    applyBacklog: unpacker.float64(),
    service: {
      level: unpacker.byte() as ServiceLevel,
      cause: serviceCauses[unpacker.byte()] as ServiceCause,
      endsLeaderStreams: unpacker.byte() === 1,
    },
    isLearner: (flags & StateFlag.learner) !== 0,
    isAuthEnabled: (flags & StateFlag.authEnabled) !== 0,
    hasMemory: (flags & StateFlag.memory) !== 0,
    hasFreeSpace: (flags & StateFlag.diskSpace) !== 0,
    hasMemoryPressure: (flags & StateFlag.pressure) !== 0,
    isImpaired: (flags & StateFlag.impaired) !== 0,
  };
}
