import { type Clock, IdMap, type Logger, type Tracer } from "@quorate/common";
import type { RangeQuery } from "@quorate/mvcc";
import { type MessageCodec, ProtoError, tooManyMessages } from "@quorate/proto";
import { type Fault, publicError } from "@quorate/state-machine";
import { Code, type UnaryCall } from "@quorate/transport";
import {
  type Caller,
  type CoreLink,
  type FrontState,
  type FromCore,
  memberItself,
  type ToCore,
} from "../../core/contract/core-link.js";
import {
  type CallerOptions,
  type Limits,
  type ResponseBounds,
  responseBoundsOf,
  type CoreObserver,
} from "../../core/contract/core-options.js";
import { fullService, isSameService, ServiceLevel } from "../../core/contract/service-level.js";
import type { RequestIds } from "../../core/wire/request-ids.js";
import { CallDeadlines } from "./call-deadlines.js";
import { CallRecorder, type RequestMemory } from "./call-recorder.js";
import { LargeReplies, type PiecewiseCall } from "./large-replies.js";
import { ClientFailover } from "./failover/client-failover.js";
import { notePiece } from "./request-stats.js";

/** What waits for one answer: a unary call, whose context is its question, or something inside the process. */
export type Asker = Pick<UnaryCall, "isOver" | "reply" | "replyParts" | "fail"> & Partial<Pick<UnaryCall, "context">>;

/** Only clients ask for responses that may come in pieces. */
type LargeAsker = Asker & PiecewiseCall & Pick<UnaryCall, "end">;

/** Takes the pieces of a streamed answer. */
export interface ChunkReader {
  chunk(parts: readonly Uint8Array[], last: boolean): void;
  fail(fault: Fault): void;
}

/** Takes what a watch stream is sent. */
export interface WatchReader {
  /** A whole message; or, with `restBytes`, the next piece of one. */
  message(parts: readonly Uint8Array[], restBytes: number | undefined): void;
  /** The stream ends for this reason. */
  end(fault: Fault): void;
}

/** One key that hardly exists. */
const probeQuery: RangeQuery = { range: { kind: "key", key: new Uint8Array([0]) }, limit: 1, keysOnly: true };
const firstState: FrontState = {
  leader: undefined,
  isLearner: false,
  needsCallers: false,
  databaseBytes: 0,
  quotaBytes: undefined,
  applyBacklog: 0,
  hasRoom: true,
  hasPressure: false,
  isImpaired: false,
  hasMemory: true,
  service: fullService,
};

/**
 * The side of a member that faces its clients: knows which call waits for which answer of the core,
 * and gives up those that wait too long. All unary calls wait equally long, so one queue in order
 * of arrival holds their deadlines.
 */
export class Front {
  readonly limits: Limits;
  readonly bounds: ResponseBounds;
  readonly takesCertificateNames: boolean;
  readonly link: CoreLink;
  readonly ids: RequestIds;
  readonly failover: ClientFailover;
  /** Called when `state` has changed. */
  onStateChanged: (() => void) | undefined;
  /** Remembers calls that are worth a look. */
  readonly recorder: CallRecorder;
  readonly tracer: Tracer | undefined;
  readonly #calls = new IdMap<Asker>();
  readonly #largeReplies: LargeReplies;
  readonly #chunkReaders = new IdMap<ChunkReader>();
  readonly #watchReaders = new Map<number, WatchReader>();
  readonly #streams = new Set<{ end(fault: Fault): void }>();
  readonly #deadlines: CallDeadlines;
  #state = firstState;

  constructor(
    parts: { link: CoreLink; ids: RequestIds; memory: RequestMemory },
    options: {
      limits: Limits;
      auth?: CallerOptions | undefined;
      memory?: ResponseBounds | undefined;
    },
    ports: { clock: Clock; logger: Logger; tracer?: Tracer | undefined; observe?: Pick<CoreObserver, "refused"> },
  ) {
    this.limits = options.limits;
    this.takesCertificateNames = options.auth?.takesCertificateNames ?? false;
    this.link = parts.link;
    this.ids = parts.ids;
    this.bounds = responseBoundsOf(options);
    this.#largeReplies = new LargeReplies(parts.link, this.bounds);
    this.tracer = ports.tracer;
    this.recorder = new CallRecorder(parts.memory, ports);
    this.failover = new ClientFailover(this, ports);
    this.#deadlines = new CallDeadlines(
      { isOpen: (serial) => this.#calls.has(serial), expire: (serial, waitedMs) => this.#expire(serial, waitedMs) },
      this.limits.requestTimeoutMs,
      ports.clock,
    );
  }

  /** What the core last said of itself. */
  get state(): FrontState {
    return this.#state;
  }

  /** Calls that wait for an answer. */
  get pending(): number {
    return this.#calls.size + this.#chunkReaders.size;
  }

  /** Those of them that wait until their entry of the log is applied. */
  get pendingProposals(): number {
    let count = 0;
    for (const call of this.#calls.values()) if (!call.isOver && proposalOf(call) !== undefined) count++;
    return count;
  }

  /** Whether a call that has just ended was a proposal that the core has not answered: its client has given up. */
  isAbandonedProposal(call: Pick<UnaryCall, "context">): boolean {
    const serial = proposalOf(call);
    return serial !== undefined && this.#calls.has(serial);
  }

  /** A call has ended with an error. If its client has given up, the core drops what it has not done yet. */
  abandon({ context }: Pick<UnaryCall, "context">): void {
    const serial = (context as Readonly<{ serial?: number }> | undefined)?.serial;
    if (serial === undefined || !this.#calls.has(serial) || this.#largeReplies.has(serial)) return;
    this.link.send({ kind: "abandon", serial });
  }

  /** Streams that have to be ended when the member stops, but for watches. */
  get openStreams(): number {
    return this.#streams.size;
  }

  /** Whether a client wants to know where the time of this request goes. */
  isTraced(serial: number): boolean {
    const call = this.#calls.get(serial);
    return call !== undefined && this.recorder.isAsked(call);
  }

  /** Remembers a call until its answer comes. @returns the number to ask with. */
  expect(call: Asker): number {
    const serial = this.ids.next();
    this.expectAs(serial, call);
    return serial;
  }

  /** The same with a number that is chosen already. */
  expectAs(serial: number, call: Asker): void {
    this.#calls.set(serial, call);
    this.#deadlines.add(serial);
  }

  /**
   * The same for work that may take as long as it needs; only the caller's own deadline ends the
   * wait.
   */
  expectLong(call: Asker): number {
    const serial = this.ids.next();
    this.#calls.set(serial, call);
    return serial;
  }

  /**
   * Reads as a client does, for the pages that say how the member is: from this member's own state,
   * or agreed with a majority first.
   * @returns the text of the error, or undefined when it could be read.
   */
  probe(options: { isLinearizable: boolean }, signal: AbortSignal): Promise<string | undefined> {
    return new Promise((resolve) => {
      const asker = {
        isOver: false,
        reply: () => resolve(undefined),
        replyParts: () => resolve(undefined),
        fail: (status: { message: string }) => resolve(status.message),
      };
      signal.addEventListener("abort", () => resolve("context canceled"), { once: true });
      const serial = this.expect(asker);
      this.link.send({
        kind: "range",
        serial,
        caller: memberItself,
        query: probeQuery,
        serializable: !options.isLinearizable,
        trace: undefined,
      });
    });
  }

  /** The caller has gone: its answer is not waited for any more. */
  forget(serial: number): void {
    this.#largeReplies.forget(serial);
    if (this.#calls.delete(serial)) this.link.send({ kind: "cancel", serial });
  }

  /** Remembers who takes the pieces of a streamed answer. @returns the number to ask with. */
  expectChunks(reader: ChunkReader): number {
    const serial = this.ids.next();
    this.#chunkReaders.set(serial, reader);
    return serial;
  }

  /** Nobody takes the pieces any more. */
  forgetChunks(serial: number): void {
    if (this.#chunkReaders.delete(serial)) this.link.send({ kind: "cancel", serial });
  }

  openWatch(stream: number, client: { caller: Caller; logsInAgain: boolean }, reader: WatchReader): void {
    this.#watchReaders.set(stream, reader);
    this.link.send({ kind: "watch-open", stream, ...client });
  }

  closeWatch(stream: number): void {
    if (this.#watchReaders.delete(stream)) this.link.send({ kind: "watch-close", stream });
  }

  /** Ends a call with what a client sees of a fault. */
  fail(call: Asker, fault: Fault): void {
    const { status, message } = publicError(fault);
    if (!this.recorder.isAsked(call)) {
      this.recorder.refusing(call, message);
      return call.fail({ code: status, message });
    }
    this.recorder.findTrailers(call, message, (trailers) => {
      this.recorder.refusing(call, message);
      if (!call.isOver) call.fail({ code: status, message }, trailers);
    });
  }

  /** Takes what the core says. */
  receive(message: FromCore): void {
    switch (message.kind) {
      case "reply":
        return this.#reply(message.serial, message.parts);
      case "chunk":
        return this.#chunk(message.serial, message.parts, message.last);
      case "piece":
        return this.#piece(message);
      case "fail":
        return this.#fail(message.serial, message.fault);
      case "watch":
        return this.#watchReaders.get(message.stream)?.message(message.parts, message.restBytes);
      case "state":
        return this.#setState(message.state);
    }
  }

  #setState(state: FrontState): void {
    const before = this.#state.service;
    if (this.#state.leader !== undefined && state.leader === undefined) this.failover.streams.leaderLost();
    this.#state = state;
    this.onStateChanged?.();
    if (isSameService(before, state.service)) return;
    this.failover.serviceChanged();
    if (before.level >= ServiceLevel.unavailable || state.service.level < ServiceLevel.unavailable) return;
    for (const [serial, call] of this.#calls.entries())
      if (!call.isOver && !this.#largeReplies.has(serial)) this.failover.refuseWaiting(call);
  }

  /** A stream that has to be ended when the member stops. */
  joinStreams(stream: { end(fault: Fault): void }): void {
    this.#streams.add(stream);
  }

  leaveStreams(stream: { end(fault: Fault): void }): void {
    this.#streams.delete(stream);
  }

  /** Ends all streams, so that only unary calls are left to finish. */
  endStreams(): void {
    for (const [stream, reader] of [...this.#watchReaders]) {
      this.closeWatch(stream);
      reader.end({ code: "server/stopped" });
    }
    for (const stream of [...this.#streams]) stream.end({ code: "server/stopped" });
    this.#streams.clear();
    for (const [serial, reader] of this.#chunkReaders.entries()) {
      this.forgetChunks(serial);
      reader.fail({ code: "server/stopped" });
    }
  }

  /** Refuses all that waits. Nothing is remembered after this. */
  stop(): void {
    this.failover.streams.stop();
    // A caller inside the process may react to its failure with another request.
    while (this.pending > 0) {
      for (const [serial, call] of this.#calls.entries()) {
        if (!call.isOver) this.fail(call, { code: "server/stopped" });
        this.#calls.delete(serial);
      }
      for (const [serial] of this.#chunkReaders.entries()) this.#fail(serial, { code: "server/stopped" });
    }
    this.#deadlines.clear();
  }

  #reply(serial: number, parts: readonly Uint8Array[]): void {
    const call = this.#calls.get(serial);
    if (call === undefined) return; // timed out, or proposed in an earlier life of this member
    this.#calls.delete(serial);
    if (call.isOver) return endCancelled(call);
    if (this.recorder.isAsked(call)) {
      this.recorder.findTrailers(call, "", (trailers) => {
        if (!call.isOver) call.replyParts(parts, trailers);
      });
    } else if (parts.length === 1) call.reply(parts[0] as Uint8Array);
    else call.replyParts(parts);
  }

  #piece(piece: Extract<FromCore, { kind: "piece" }>): void {
    const { serial } = piece;
    const call = this.#calls.get(serial) as LargeAsker | undefined;
    if (call === undefined) return this.link.send({ kind: "cancel", serial });
    const ended = (): void => {
      this.forget(serial);
      if (call.isOver) endCancelled(call);
      else if (this.recorder.isAsked(call)) this.recorder.findTrailers(call, "", (trailers) => call.end(trailers));
      else call.end();
    };
    notePiece(call, piece.parts, piece.restBytes);
    if (call.isOver) ended();
    else this.#largeReplies.take(call, piece, ended);
  }

  #chunk(serial: number, parts: readonly Uint8Array[], last: boolean): void {
    const reader = this.#chunkReaders.get(serial);
    if (last) this.#chunkReaders.delete(serial);
    reader?.chunk(parts, last);
  }

  #fail(serial: number, fault: Fault): void {
    const call = this.#calls.get(serial);
    if (call !== undefined) {
      this.#calls.delete(serial);
      this.#largeReplies.forget(serial);
      return call.isOver ? endCancelled(call) : this.fail(call, fault);
    }
    this.#watchReaders.get(serial)?.end(fault);
    this.#watchReaders.delete(serial);
    const reader = this.#chunkReaders.get(serial);
    this.#chunkReaders.delete(serial);
    reader?.fail(fault);
  }

  #expire(serial: number, waitedMs: number): void {
    const call = this.#calls.get(serial);
    if (call === undefined) return;
    if (call.isOver) {
      endCancelled(call);
      return this.forget(serial);
    }
    // What gets on, such as a large range, is not given up. Its caller is looked after again.
    this.#deadlines.add(serial);
    if (!this.#largeReplies.has(serial)) this.link.send({ kind: "give-up", serial, waitedMs });
  }
}

/** The serial of a call's proposal, if it has made one. */
function proposalOf({ context }: Pick<Asker, "context">): number | undefined {
  const question = context as ToCore | undefined;
  return question?.kind === "propose" ? question.serial : undefined;
}

/** Tells the transport that the work of a cancelled call is over: until then it counts against the stream limit. */
function endCancelled(call: Asker): void {
  call.fail({ code: Code.Canceled, message: "context canceled" });
}

/**
 * Decodes a request.
 * @returns undefined after it has failed the call: what came is not the message it should be.
 */
export function decodeRequest<T>(
  call: { fail(status: { code: number; message: string }): void },
  codec: Pick<MessageCodec<T>, "decode">,
  bytes: Uint8Array,
  messagesMax?: number,
): T | undefined {
  try {
    return codec.decode(bytes, 0, bytes.length, messagesMax);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    const { status, message } = publicError(
      error.fault.reason === tooManyMessages
        ? { code: "server/too-many-operations" }
        : { code: "server/malformed-request", reason: error.message },
    );
    call.fail({ code: status, message });
    return undefined;
  }
}
