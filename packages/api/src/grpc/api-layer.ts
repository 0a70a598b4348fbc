import { type Clock, IdMap, type Logger, type Tracer } from "@quorate/common";
import {
  type ApiState,
  type Caller,
  type CallerOptions,
  type CoreLink,
  type CoreObserver,
  type FromCore,
  fullService,
  isSameService,
  type Limits,
  localMemberCaller,
  type ResponseBounds,
  responseBoundsOf,
  ServiceLevel,
  type ToCore,
} from "@quorate/core/contract";
import type { RequestIds } from "@quorate/core/wire";
import type { RangeQuery } from "@quorate/mvcc";
import { type MessageCodec, ProtoError, tooManyMessages } from "@quorate/proto";
import { type Fault, publicError } from "@quorate/state-machine";
import { Code, type UnaryCall } from "@quorate/transport";
import { CallDeadlines } from "./call-deadlines.js";
import { CallRecorder, type TraceStore } from "./call-recorder.js";
import { LargeResponses, type ChunkedResponseCall } from "./large-responses.js";
import { ClientFailover } from "./failover/client-failover.js";
import { recordResponseChunk } from "./request-stats.js";

/**
 * A call that waits for one response: a client's unary call, whose `context` is its request to the core, or an internal
 * one.
 */
export type PendingCall = Pick<UnaryCall, "isOver" | "reply" | "replyParts" | "fail"> &
  Partial<Pick<UnaryCall, "context">>;

/** A call whose response may arrive in chunks. Internal calls never get such a response. */
type ChunkedCall = PendingCall & ChunkedResponseCall & Pick<UnaryCall, "end">;

/** Receives the messages of a server-streaming call from the core. */
export interface ChunkReader {
  chunk(parts: readonly Uint8Array[], isLast: boolean): void;
  fail(fault: Fault): void;
}

/** Receives the responses of a watch stream from the core. */
export interface WatchReader {
  /** Delivers a complete message or, if `remainingBytes` is defined, the next chunk of one. */
  message(parts: readonly Uint8Array[], remainingBytes: number | undefined): void;
  /** Ends the stream with an error. */
  end(fault: Fault): void;
}

/** The read of a health probe: a single key that is unlikely to exist. */
const probeQuery: RangeQuery = { range: { kind: "key", key: new Uint8Array([0]) }, limit: 1, keysOnly: true };
const initialState: ApiState = {
  leader: undefined,
  isLearner: false,
  isAuthEnabled: false,
  databaseBytes: 0,
  quotaBytes: undefined,
  applyBacklog: 0,
  hasFreeSpace: true,
  hasMemoryPressure: false,
  // True means that the disk is stalled, the member has stopped applying entries, or there is a CORRUPT alarm.
  isImpaired: false,
  // False means that the member is so close to its memory limit that it rejects writes.
  hasMemory: true,
  // The service level: how well this member can serve clients, which decides whether they are sent elsewhere.
  service: fullService,
};

/**
 * Connects the gRPC handlers to the core, the part of a member that runs Raft, apply and reads.
 *
 * The two sides only exchange messages over `link`, so the API layer can also run on a worker thread. A handler
 * registers its call here under a request ID (`serial`) and sends the request. The core's response carries the same ID,
 * and `receive` passes it to the waiting call. This is the role of etcd's `wait.Wait`.
 *
 * The class also enforces the request timeout, and keeps a copy of the core's state for checks that precede a request.
 */
export class ApiLayer {
  readonly limits: Limits;
  readonly responseBounds: ResponseBounds;
  readonly authenticatesByCertificate: boolean;
  readonly link: CoreLink;
  readonly ids: RequestIds;
  /** Sends clients to other members while this one is faulty. */
  readonly failover: ClientFailover;
  /** Called when `state` has changed. */
  onStateChanged: (() => void) | undefined;
  /** Retains the traces of slow and failed calls. */
  readonly recorder: CallRecorder;
  readonly tracer: Tracer | undefined;
  readonly clock: Clock;
  readonly #calls = new IdMap<PendingCall>();
  readonly #largeResponses: LargeResponses;
  readonly #chunkReaders = new IdMap<ChunkReader>();
  readonly #watchReaders = new Map<number, WatchReader>();
  readonly #streams = new Set<{ end(fault: Fault): void }>();
  readonly #deadlines: CallDeadlines;
  #state = initialState;

  constructor(
    // `parts.memory` retains request traces, whereas `options.memory` has the memory limits of responses.
    parts: { link: CoreLink; ids: RequestIds; memory: TraceStore },
    options: {
      limits: Limits;
      auth?: CallerOptions | undefined;
      memory?: ResponseBounds | undefined;
    },
    ports: { clock: Clock; logger: Logger; tracer?: Tracer | undefined; observe?: Pick<CoreObserver, "rejected"> },
  ) {
    this.limits = options.limits;
    this.authenticatesByCertificate = options.auth?.authenticatesByCertificate ?? false;
    this.link = parts.link;
    this.ids = parts.ids;
    this.responseBounds = responseBoundsOf(options);
    this.#largeResponses = new LargeResponses(parts.link, this.responseBounds, ports);
    this.clock = ports.clock;
    this.tracer = ports.tracer;
    this.recorder = new CallRecorder(parts.memory, ports);
    this.failover = new ClientFailover(this, ports);
    this.#deadlines = new CallDeadlines(
      { isOpen: (serial) => this.#calls.has(serial), expire: (serial, waitedMs) => this.#expire(serial, waitedMs) },
      this.limits.requestTimeoutMs,
      ports.clock,
    );
  }

  /** The state that the core last reported. */
  get state(): ApiState {
    return this.#state;
  }

  /** The number of calls that wait for a response. */
  get pending(): number {
    return this.#calls.size + this.#chunkReaders.size;
  }

  /** The number of calls that wait for their log entry to be applied. */
  get pendingProposals(): number {
    let count = 0;
    for (const call of this.#calls.values()) if (!call.isOver && proposalIdOf(call) !== undefined) count++;
    return count;
  }

  /** Whether a call that has just ended was a proposal that the core has not answered: its client has given up. */
  isAbandonedProposal(call: Pick<UnaryCall, "context">): boolean {
    const serial = proposalIdOf(call);
    return serial !== undefined && this.#calls.has(serial);
  }

  /** Called when a call has ended with an error. If the core still has its request, it may drop the remaining work. */
  abandon({ context }: Pick<UnaryCall, "context">): void {
    const serial = (context as Readonly<{ serial?: number }> | undefined)?.serial;
    if (serial === undefined || !this.#calls.has(serial) || this.#largeResponses.has(serial)) return;
    this.link.send({ kind: "abandon", serial });
  }

  /** The number of streams, other than watches, that have to be ended when the member stops. */
  get openStreams(): number {
    return this.#streams.size;
  }

  /** Whether the client has asked for the stage timings of this request. */
  isTraced(serial: number): boolean {
    const call = this.#calls.get(serial);
    return call !== undefined && this.recorder.wantsTrace(call);
  }

  /** Registers a call until its response arrives or it times out. @returns the request ID to send to the core. */
  register(call: PendingCall): number {
    const serial = this.ids.next();
    this.registerWithId(serial, call);
    return serial;
  }

  /** Like `register`, with a request ID that the caller has already allocated. */
  registerWithId(serial: number, call: PendingCall): void {
    this.#calls.set(serial, call);
    this.#deadlines.add(serial);
  }

  /** Like `register`, without the server's request timeout. Only the client's own deadline ends the wait. */
  registerWithoutTimeout(call: PendingCall): number {
    const serial = this.ids.next();
    this.#calls.set(serial, call);
    return serial;
  }

  /**
   * Performs a serializable or linearizable read for a health check, on the same path as a client's.
   * @returns the error message, or undefined on success.
   */
  probe(options: { isLinearizable: boolean }, signal: AbortSignal): Promise<string | undefined> {
    return new Promise((resolve) => {
      const probeCall = {
        isOver: false,
        reply: () => resolve(undefined),
        replyParts: () => resolve(undefined),
        fail: (status: { message: string }) => resolve(status.message),
      };
      signal.addEventListener("abort", () => resolve("context canceled"), { once: true });
      const serial = this.register(probeCall);
      this.link.send({
        kind: "range",
        serial,
        caller: localMemberCaller,
        query: probeQuery,
        serializable: !options.isLinearizable,
        trace: undefined,
      });
    });
  }

  /** Unregisters a call whose response is no longer needed, and cancels its request in the core. */
  cancel(serial: number): void {
    this.#largeResponses.remove(serial);
    if (this.#calls.delete(serial)) this.link.send({ kind: "cancel", serial });
  }

  /** Registers the receiver of a streamed response. @returns the request ID to send to the core. */
  registerChunkReader(reader: ChunkReader): number {
    const serial = this.ids.next();
    this.#chunkReaders.set(serial, reader);
    return serial;
  }

  /** Unregisters the receiver of a streamed response, and cancels its request in the core. */
  cancelChunkReader(serial: number): void {
    if (this.#chunkReaders.delete(serial)) this.link.send({ kind: "cancel", serial });
  }

  /** @param client.reauthenticates the client logs in again and resumes its watches if the stream is ended. */
  openWatch(
    stream: number,
    client: { caller: Caller; reauthenticates: boolean; wantsTraces: boolean },
    reader: WatchReader,
  ): void {
    this.#watchReaders.set(stream, reader);
    this.link.send({ kind: "watch-open", stream, ...client });
  }

  closeWatch(stream: number): void {
    if (this.#watchReaders.delete(stream)) this.link.send({ kind: "watch-close", stream });
  }

  /** Fails a call with the public gRPC status of an error. */
  fail(call: PendingCall, fault: Fault): void {
    const { status, message } = publicError(fault);
    if (!this.recorder.wantsTrace(call)) {
      this.recorder.recordRejection(call, message);
      return call.fail({ code: status, message });
    }
    this.recorder.getTraceTrailers(call, message, (trailers) => {
      this.recorder.recordRejection(call, message);
      if (!call.isOver) call.fail({ code: status, message }, trailers);
    });
  }

  /** Dispatches a message from the core. */
  receive(message: FromCore): void {
    switch (message.kind) {
      case "reply":
        return this.#receiveResponse(message.serial, message.parts);
      // A "chunk" is one message of a server stream. A "response-part" is a part of one large response.
      case "chunk":
        return this.#receiveStreamChunk(message.serial, message.parts, message.last);
      case "response-part":
        return this.#receiveLargeResponseChunk(message);
      case "fail":
        return this.#receiveError(message.serial, message.fault);
      case "watch":
        return this.#watchReaders.get(message.stream)?.message(message.parts, message.remainingBytes);
      case "state":
        return this.#setState(message.state);
    }
  }

  #setState(state: ApiState): void {
    const previousService = this.#state.service;
    if (this.#state.leader !== undefined && state.leader === undefined) this.failover.streams.leaderLost();
    this.#state = state;
    this.onStateChanged?.();
    if (isSameService(previousService, state.service)) return;
    this.failover.serviceChanged();
    // If the member has just become unable to serve, the reads that are already waiting are sent elsewhere too.
    if (previousService.level >= ServiceLevel.unavailable || state.service.level < ServiceLevel.unavailable) return;
    for (const [serial, call] of this.#calls.entries())
      if (!call.isOver && !this.#largeResponses.has(serial)) this.failover.rejectWaiting(call);
  }

  /** Registers a stream that has to be ended when the member stops. */
  addStream(stream: { end(fault: Fault): void }): void {
    this.#streams.add(stream);
  }

  removeStream(stream: { end(fault: Fault): void }): void {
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
      this.cancelChunkReader(serial);
      reader.fail({ code: "server/stopped" });
    }
  }

  /** Fails all pending calls. None is registered afterwards. */
  stop(): void {
    this.failover.streams.stop();
    // A caller inside the process may react to its failure with another request.
    while (this.pending > 0) {
      for (const [serial, call] of this.#calls.entries()) {
        if (!call.isOver) this.fail(call, { code: "server/stopped" });
        this.#calls.delete(serial);
      }
      for (const [serial] of this.#chunkReaders.entries()) this.#receiveError(serial, { code: "server/stopped" });
    }
    this.#deadlines.clear();
  }

  #receiveResponse(serial: number, parts: readonly Uint8Array[]): void {
    const call = this.#calls.get(serial);
    if (call === undefined) return; // The call timed out, or was proposed before this member restarted.
    this.#calls.delete(serial);
    if (call.isOver) return endCancelled(call);
    if (this.recorder.wantsTrace(call)) {
      this.recorder.getTraceTrailers(call, "", (trailers) => {
        if (!call.isOver) call.replyParts(parts, trailers);
      });
    } else if (parts.length === 1) call.reply(parts[0] as Uint8Array);
    else call.replyParts(parts);
  }

  #receiveLargeResponseChunk(chunk: Extract<FromCore, { kind: "response-part" }>): void {
    const { serial } = chunk;
    const call = this.#calls.get(serial) as ChunkedCall | undefined;
    if (call === undefined) return this.link.send({ kind: "cancel", serial });
    const ended = (): void => {
      this.cancel(serial);
      if (call.isOver) endCancelled(call);
      else if (this.recorder.wantsTrace(call))
        this.recorder.getTraceTrailers(call, "", (trailers) => call.end(trailers));
      else call.end();
    };
    recordResponseChunk(call, chunk.parts, chunk.remainingBytes);
    if (call.isOver) ended();
    else this.#largeResponses.receiveChunk(call, chunk, ended);
  }

  #receiveStreamChunk(serial: number, parts: readonly Uint8Array[], isLast: boolean): void {
    const reader = this.#chunkReaders.get(serial);
    if (isLast) this.#chunkReaders.delete(serial);
    reader?.chunk(parts, isLast);
  }

  #receiveError(serial: number, fault: Fault): void {
    const call = this.#calls.get(serial);
    if (call !== undefined) {
      this.#calls.delete(serial);
      this.#largeResponses.remove(serial);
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
      return this.cancel(serial);
    }
    // The core decides whether the request times out, since one that makes progress, such as a large range, does not.
    // So the deadline is set again.
    this.#deadlines.add(serial);
    if (!this.#largeResponses.has(serial)) this.link.send({ kind: "give-up", serial, waitedMs });
  }
}

/** The request ID of a call's proposal, if it has made one. */
function proposalIdOf({ context }: Pick<PendingCall, "context">): number | undefined {
  const request = context as ToCore | undefined;
  return request?.kind === "propose" ? request.serial : undefined;
}

/** Tells the transport that the work of a cancelled call is over: until then it counts against the stream limit. */
function endCancelled(call: PendingCall): void {
  call.fail({ code: Code.Canceled, message: "context canceled" });
}

/**
 * Decodes a request.
 * @returns undefined if the request is malformed. The call has then been failed.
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
