import { IdMap } from "@quorate/common";
import type { WheelEntry } from "../timing-wheel.js";
import { HpackDecoder } from "../hpack/hpack-decoder.js";
import type { Limits } from "../limits.js";
import { AbuseGuard } from "./abuse-guard.js";
import type { Application } from "./application.js";
import { BandwidthPing, bandwidthPingPayload } from "./bandwidth-ping.js";
import { HeaderBlockCache } from "./header-block-cache.js";
import type { Engine, PeerInfo } from "./engine.js";
import { KeepAlive, noKeepAlive } from "./keep-alive.js";
import { Output, ResponseHeaderBlocks, type Wire } from "./output.js";
import {
  ConnectionError,
  defaultFrameBytes,
  defaultWindow,
  ErrorCode,
  Flag,
  FrameType,
  frameHeaderBytes,
  streamIdMax,
} from "./protocol.js";
import { settingsPayload, windowSettingPayload } from "./own-settings.js";
import { type Stream, type StreamHost, throttledWindowBytes } from "./stream.js";

/** How long a connection that has ended waits for the peer to take the last bytes. */
const lingerMs = 5000;
/**
 * How often a throttled connection (see `throttleIfBusy`) checks whether memory is still short. It is not done more
 * often, because each change of the window affects all streams.
 */
const throttleMs = 1000;
/** A slow upload gets a window update this often, so that its client does not take the silence for a dead server. */
const acknowledgeMs = 1000;
/**
 * The peer's reactions to a DATA frame are exempt from `AbuseGuard`'s limits, but not for a frame smaller than this,
 * which suggests a client that opens its window bytewise.
 */
const tinyFrameBytes = 16;

/** How far a connection has come towards its end. */
export type ConnectionPhase = "open" | "draining" | "closing" | "closed";

/**
 * The server side of one HTTP/2 connection: its state, flow control, output and shutdown. `FrameReader` parses the
 * input. Frames are collected in `output`, and written once at the end of a read or of the event loop iteration.
 */
export class Connection implements WheelEntry, StreamHost {
  /** The limits, timers and memory accounting that all connections of the listener share. */
  readonly engine: Engine;
  readonly application: Application;
  /** The socket. */
  readonly wire: Wire;
  readonly peer: PeerInfo;
  readonly output: Output;
  /** The pre-encoded headers and trailers of successful gRPC responses. */
  readonly responseBlocks: ResponseHeaderBlocks = new ResponseHeaderBlocks();
  readonly decoder: HpackDecoder;
  /** Recent request header blocks with their decoded form. */
  readonly cache: HeaderBlockCache = new HeaderBlockCache();
  readonly streams: IdMap<Stream> = new IdMap();
  readonly guard: AbuseGuard;
  readonly keepAlive: KeepAlive;
  readonly bandwidthPing: BandwidthPing = new BandwidthPing();
  phase: ConnectionPhase = "open";
  /** The monotonic time of the current or most recent read. */
  nowMs: number;
  openedMs: number;
  /** When the connection was opened, or its last stream ended. */
  private lastUsedMs: number;
  hasSettings = false;
  lastStreamId = 0;
  /** Streams above this are ignored once GOAWAY has said so. */
  goawayId: number = streamIdMax;
  sendWindow: number = defaultWindow;
  receiveWindow: number = defaultWindow;
  /** DATA bytes received since the connection's last WINDOW_UPDATE. */
  private unacknowledged = 0;
  private acknowledgedMs: number;
  /** DATA bytes received since the connection opened. */
  dataBytes = 0;
  /** The receive window of a new stream, as our last SETTINGS have announced it. */
  initialWindow: number;
  private throttledUntilMs: number | undefined;
  peerInitialWindow: number = defaultWindow;
  peerFrameBytes: number = defaultFrameBytes;
  /** Unsent body bytes of all streams. */
  queuedBytes = 0;
  /** The time of the last progress in sending. Meaningful only while `queuedBytes` is above zero. */
  stalledSinceMs = 0;
  /** The request bytes that are buffered for incomplete or unread messages. */
  heldBytes = 0;
  /** The number of cancelled calls whose handlers are still running. */
  cancelledWork = 0;
  /** A header block under assembly. */
  block: { bytes: Buffer; length: number; id: number; flags: number; frames: number; sinceMs: number } | undefined;
  // The fields of `WheelEntry`, which make this object its own timer.
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  wheelSlot = -1;
  expiresMs = 0;
  isFlushScheduled = false;
  /** Runs once, when the connection is over. */
  onClosed: (() => void) | undefined;
  /** Runs after each attempt to send the data of blocked streams. */
  onPumped: (() => void) | undefined;
  /** A read is being parsed: output leaves at its end. */
  isReading = false;
  /** True while reading is paused because the peer does not read its responses. */
  private isPaused = false;
  /** The part of `output.total` that has been added to the listener's counters. */
  private countedBytesOut = 0;
  /** Streams whose data waits for the connection's window or for the socket. */
  private blockedStreams: Stream[] = [];

  constructor(engine: Engine, application: Application, wire: Wire, peer: PeerInfo) {
    this.engine = engine;
    this.application = application;
    this.wire = wire;
    this.peer = peer;
    this.output = new Output(wire, engine.pool, () => this.onWritten());
    const { limits } = engine;
    this.decoder = new HpackDecoder({
      tableBytesMax: limits.headerTableBytes,
      listBytesMax: limits.maxHeaderListBytes,
    });
    this.guard = new AbuseGuard(limits);
    this.nowMs = engine.clock.monotonicMs();
    this.openedMs = this.nowMs;
    this.lastUsedMs = this.nowMs;
    this.acknowledgedMs = this.nowMs;
    this.initialWindow = limits.initialWindowBytes;
    this.keepAlive = new KeepAlive(peer.isTls && engine.keepAliveOverTls === false ? noKeepAlive : limits, this.nowMs);
    this.output.frame(FrameType.SETTINGS, 0, 0, settingsPayload(limits));
    this.writeWindowUpdate(0, limits.connectionWindowBytes - defaultWindow);
    this.receiveWindow = limits.connectionWindowBytes;
    this.scheduleTimer();
  }

  /** True once the connection is closing or closed. Further input is ignored. */
  get isEnding(): boolean {
    return this.phase === "closing" || this.phase === "closed";
  }

  /** Undefined while it has a stream or unsent output. Pings do not count as use. */
  get idleSinceMs(): number | undefined {
    return this.streams.size > 0 || this.output.backlog > 0 ? undefined : this.lastUsedMs;
  }

  /** Bytes have come from the peer and are about to be parsed. */
  beginRead(bytes: number): void {
    this.nowMs = this.engine.clock.monotonicMs();
    this.engine.counts.bytesIn += bytes;
    this.keepAlive.onBytesReceived(this.nowMs);
    this.isReading = true;
  }

  // --- Sending -------------------------------------------------------------------------------------------------------------

  /** Ensures that the output is flushed at the end of the current read or event loop iteration. */
  scheduleFlush(): void {
    if (!this.isReading && !this.isFlushScheduled) {
      this.isFlushScheduled = true;
      this.engine.flushLater(this);
    }
  }

  /** Writes the buffered output, and pauses reading if the peer is not reading its responses. */
  flush(): void {
    this.isFlushScheduled = false;
    if (this.phase === "closed") return;
    if (this.bandwidthPing.takeDue(this.nowMs, this.queuedBytes > 0) && this.phase !== "closing")
      this.output.frame(FrameType.PING, Flag.ACK, 0, bandwidthPingPayload);
    if (this.blockedStreams.length > 0 || this.isPaused) this.output.flush();
    else this.output.flushWithoutCallback();
    this.engine.counts.bytesOut += this.output.total - this.countedBytesOut;
    this.countedBytesOut = this.output.total;
    if (!this.isPaused && this.output.backlog > this.engine.limits.socketStopReadingBytes) {
      this.isPaused = true;
      this.wire.pause();
    }
  }

  /** Called when a socket write has completed. Resumes reading and blocked streams if the backlog allows. */
  private onWritten(): void {
    if (this.isPaused && this.output.backlog * 2 <= this.engine.limits.socketStopReadingBytes) {
      this.isPaused = false;
      this.wire.resume();
    }
    if (this.blockedStreams.length === 0 || !this.canSend()) return;
    this.pumpWaiting();
    if (!this.isReading) this.flush();
  }

  writeHeaders(id: number, block: Uint8Array, isLast: boolean): void {
    const { output } = this;
    const update = this.responseBlocks.takeSizeUpdate();
    const fullBlock = update === undefined ? block : Buffer.concat([update, block]);
    const max = this.peerFrameBytes;
    let flags = isLast ? Flag.END_STREAM : 0;
    let type: number = FrameType.HEADERS;
    let at = 0;
    do {
      const size = Math.min(max, fullBlock.length - at);
      if (at + size === fullBlock.length) flags |= Flag.END_HEADERS;
      output.frame(type, flags, id, size === fullBlock.length ? fullBlock : fullBlock.subarray(at, at + size));
      at += size;
      type = FrameType.CONTINUATION;
      flags = 0;
    } while (at < fullBlock.length);
    this.onResponseFrameWritten();
  }

  /** HEADERS or DATA have been written into the output. */
  onResponseFrameWritten(): void {
    this.keepAlive.onResponseFrameWritten();
    this.scheduleFlush();
  }

  writeReset(id: number, code: number): void {
    this.output.numberFrame(FrameType.RST_STREAM, id, code);
    this.guard.recordLocalReset(id);
    this.guard.expectFollowUp();
    this.engine.counts.resetsByUs++;
    this.scheduleFlush();
  }

  writeWindowUpdate(id: number, increment: number): void {
    if (increment <= 0 || this.isEnding) return;
    this.output.numberFrame(FrameType.WINDOW_UPDATE, id, increment);
    this.scheduleFlush();
  }

  /** Sends as much of a stream's queue as windows and socket take. */
  pump(stream: Stream): void {
    while (stream.queuedBytes > 0 && !stream.isLocalClosed) {
      if (stream.sendWindow <= 0) return; // The stream's next WINDOW_UPDATE calls `pump` again.
      if (!this.canSend()) {
        this.enqueueBlocked(stream);
        return;
      }
      this.writeData(stream);
    }
  }

  private canSend(): boolean {
    return this.sendWindow > 0 && this.output.backlog < this.engine.limits.socketHighWaterBytes;
  }

  private writeData(stream: Stream): void {
    const length = Math.min(stream.queuedBytes, stream.sendWindow, this.sendWindow, this.peerFrameBytes);
    const isLast = length === stream.queuedBytes && stream.endsWithData;
    const at = this.output.reserve(frameHeaderBytes + length);
    this.output.frameHeader(at, length, FrameType.DATA, isLast ? Flag.END_STREAM : 0, stream.id);
    stream.takeQueued(this.output.buffer, at + frameHeaderBytes, length);
    stream.sendWindow -= length;
    this.sendWindow -= length;
    this.stalledSinceMs = this.engine.clock.monotonicMs();
    if (length >= tinyFrameBytes) this.guard.expectFollowUp();
    this.onResponseFrameWritten();
    if (isLast) stream.closeLocal();
    else if (stream.queuedBytes === 0) stream.onQueueDrained();
    else stream.checkLowWater();
  }

  private enqueueBlocked(stream: Stream): void {
    if (stream.isWaiting) return;
    stream.isWaiting = true;
    this.blockedStreams.push(stream);
  }

  /** Sends one frame of each blocked stream, round-robin, while the connection's window and the socket allow. */
  pumpWaiting(): void {
    let round = this.blockedStreams;
    while (round.length > 0 && this.canSend()) {
      this.blockedStreams = [];
      for (const stream of round) {
        stream.isWaiting = false;
        if (stream.isLocalClosed || stream.queuedBytes === 0 || stream.sendWindow <= 0) continue;
        if (this.canSend()) this.writeData(stream);
        if (stream.queuedBytes > 0 && stream.sendWindow > 0) this.enqueueBlocked(stream);
      }
      round = this.blockedStreams;
    }
    this.onPumped?.();
  }

  get isBlocked(): boolean {
    return this.blockedStreams.length > 0;
  }

  /** Adjusts the counts of unsent response bytes. `bytes` is negative when they are sent or dropped. */
  addQueued(bytes: number): void {
    if (this.queuedBytes === 0) this.stalledSinceMs = this.engine.clock.monotonicMs();
    this.queuedBytes += bytes;
    this.engine.counts.queuedBytes += bytes;
  }

  get isOverQueueBound(): boolean {
    return this.isOverOwnQueueBound || this.engine.queued.bytes > this.engine.limits.queuedBytesTotal;
  }

  /** `queuedBytes` counts a shared chunk once for each stream, so it is capped by the listener's deduplicated total. */
  private get isOverOwnQueueBound(): boolean {
    return Math.min(this.queuedBytes, this.engine.queued.bytes) > this.engine.limits.queuedBytesPerConnection;
  }

  /**
   * Handles an excess of unsent bytes. If this connection is over its own limit, `stream` is reset. Otherwise the
   * listener drops the connection that has been stalled longest.
   */
  shedQueuedOutput(stream: Stream): void {
    if (!this.isOverOwnQueueBound) return this.engine.dropLongestStalled();
    this.engine.limitLog.streamClosed("queuedBytesPerConnection", this.peer, "too many bytes of unsent responses");
    stream.reset(ErrorCode.ENHANCE_YOUR_CALM);
  }

  // --- Receiving -----------------------------------------------------------------------------------------------------------

  /**
   * Counts received DATA, and replenishes the connection's window when half of it is used. Backpressure is left to the
   * streams' windows, because a closed connection window would also stop messages that already have their memory.
   */
  countReceived(bytes: number): void {
    this.receiveWindow -= bytes;
    if (this.receiveWindow < 0) throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, "connection window exceeded");
    this.unacknowledged += bytes;
    this.dataBytes += bytes;
    const isSlow = this.unacknowledged >= defaultFrameBytes && this.nowMs - this.acknowledgedMs >= acknowledgeMs;
    if (!isSlow && this.unacknowledged * 2 < this.engine.limits.connectionWindowBytes) return;
    this.acknowledgedMs = this.nowMs;
    this.receiveWindow += this.unacknowledged;
    this.writeWindowUpdate(0, this.unacknowledged);
    this.unacknowledged = 0;
  }

  /**
   * Accounts for buffered request bytes, or releases them if `bytes` is negative.
   * @returns false if a limit is exceeded. The bytes are counted even then, so the caller must release them.
   */
  reserveBytes(bytes: number): boolean {
    const { counts, limits } = this.engine;
    this.heldBytes += bytes;
    counts.heldBytes += bytes;
    if (bytes <= 0) return true;
    if (bytes > throttledWindowBytes) this.throttleIfBusy();
    if (this.heldBytes <= limits.heldBytesPerConnection && counts.heldBytes <= limits.heldBytesTotal) return true;
    const limit = counts.heldBytes > limits.heldBytesTotal ? "heldBytesTotal" : "heldBytesPerConnection";
    this.engine.limitLog.streamClosed(limit, this.peer, "too many bytes of unfinished or unread requests");
    return false;
  }

  get isThrottled(): boolean {
    return this.throttledUntilMs !== undefined;
  }

  /**
   * Shrinks the initial window of streams while the listener is short of memory. Any number of streams may fill that
   * window unchecked, but a message that exceeds it must wait for a memory grant (see `Admission`). The memory in use
   * is that of buffered requests (`heldBytes`) and of large ones that handlers work on (`handledBytes`).
   */
  throttleIfBusy(): void {
    const { counts, limits } = this.engine;
    if (this.isThrottled || counts.heldBytes + counts.handledBytes <= limits.admittedBytes) return;
    this.throttledUntilMs = this.engine.clock.monotonicMs() + throttleMs;
    this.announceWindow(Math.min(throttledWindowBytes, limits.initialWindowBytes));
    this.scheduleTimer();
  }

  /** Restores the full initial window if memory use has fallen to half the limit, or else extends the throttling. */
  private reviewThrottle(): void {
    const { counts, limits } = this.engine;
    const isBusy = (counts.heldBytes + counts.handledBytes) * 2 > limits.admittedBytes;
    this.throttledUntilMs = isBusy ? this.nowMs + throttleMs : undefined;
    if (!isBusy) this.announceWindow(limits.initialWindowBytes);
  }

  private announceWindow(bytes: number): void {
    this.initialWindow = bytes;
    this.output.frame(FrameType.SETTINGS, 0, 0, windowSettingPayload(bytes));
    this.guard.expectFollowUp();
    this.scheduleFlush();
    for (const stream of this.streams.values()) stream.reviewWindow();
  }

  // --- The end -------------------------------------------------------------------------------------------------------------

  /** Removes a stream that has closed. */
  removeStream(stream: Stream): void {
    if (this.streams.delete(stream.id)) {
      this.engine.counts.streams--;
      this.guard.expectFollowUp();
      if (this.streams.size === 0) {
        this.keepAlive.isIdle = true;
        this.lastUsedMs = this.engine.clock.monotonicMs();
        if (this.phase === "draining") this.finishDraining();
      }
    }
  }

  /** Called when a response is complete. */
  completed(): void {
    this.guard.onCallCompleted();
  }

  /** Ends the connection because of a limit. */
  failForLimit(limit: keyof Limits, code: number, reason: string): void {
    if (this.isEnding) return;
    this.engine.limitLog.connectionClosed(limit, this.peer, reason);
    this.fail(code, reason);
  }

  /** An error of the peer that ends the connection: GOAWAY, then close. */
  fail(code: number, reason: string): void {
    if (this.isEnding) return;
    if (code === ErrorCode.ENHANCE_YOUR_CALM) this.engine.counts.goawaysForAbuse++;
    this.engine.logger.debug("http/2 connection ended", { "http2.error": code, "http2.reason": reason });
    this.writeGoaway(this.lastStreamId, code, reason);
    this.close();
  }

  writeGoaway(lastId: number, code: number, reason: string): void {
    const debug = Buffer.from(reason, "latin1");
    const payload = Buffer.allocUnsafe(8 + debug.length);
    payload.writeUInt32BE(lastId, 0);
    payload.writeUInt32BE(code, 4);
    debug.copy(payload, 8);
    this.output.frame(FrameType.GOAWAY, 0, 0, payload);
    this.scheduleFlush();
  }

  /** Closes the connection after flushing its output. Open streams are aborted. */
  close(): void {
    if (this.isEnding) return;
    this.phase = "closing";
    this.dropStreams();
    this.flush();
    this.expiresMs = this.engine.clock.monotonicMs() + lingerMs; // Bounds the wait for a peer that does not read.
    this.scheduleTimer();
    this.wire.end();
  }

  /** Called when the socket has closed. */
  onWireClosed(): void {
    if (this.phase === "closed") return;
    this.phase = "closed";
    this.dropStreams();
    this.engine.timers.remove(this);
    this.block = undefined;
    this.blockedStreams = [];
    this.onClosed?.();
  }

  private dropStreams(): void {
    for (const stream of [...this.streams.values()]) stream.drop();
  }

  /**
   * Begins a graceful shutdown with GOAWAY. The client opens no streams once it has seen that, and running ones finish.
   */
  drain(): void {
    if (this.phase !== "open") return;
    this.phase = "draining";
    this.writeGoaway(streamIdMax, ErrorCode.NO_ERROR, "graceful_stop");
    this.output.frame(FrameType.PING, 0, 0, this.keepAlive.drainPing(this.engine.clock.monotonicMs()));
    this.scheduleFlush();
    this.scheduleTimer();
  }

  /** The client has seen the first GOAWAY (its PING came back, or too much time has gone): the last stream is known. */
  confirmDrain(): void {
    if (this.phase !== "draining" || this.goawayId !== streamIdMax) return;
    this.goawayId = this.lastStreamId;
    this.writeGoaway(this.lastStreamId, ErrorCode.NO_ERROR, "graceful_stop");
    if (this.streams.size === 0) this.finishDraining();
  }

  private finishDraining(): void {
    if (this.goawayId !== streamIdMax) this.close();
  }

  /** Housekeeping: handshake, slow header blocks, keep-alive. */
  onExpire(): void {
    this.nowMs = this.engine.clock.monotonicMs();
    if (this.phase === "closing") {
      this.wire.destroy();
      return;
    }
    const { limits } = this.engine;
    if (!this.hasSettings && this.nowMs - this.openedMs >= limits.handshakeMs)
      return this.failForLimit("handshakeMs", ErrorCode.SETTINGS_TIMEOUT, "no settings");
    if (this.block !== undefined && this.nowMs - this.block.sinceMs >= limits.headersMs) {
      return this.failForLimit("headersMs", ErrorCode.ENHANCE_YOUR_CALM, "slow header block");
    }
    if (this.throttledUntilMs !== undefined && this.nowMs >= this.throttledUntilMs) this.reviewThrottle();
    const action = this.keepAlive.check(this.nowMs);
    if (action === "drained") this.confirmDrain();
    if (action === "dead") {
      this.engine.limitLog.connectionClosed("keepAliveTimeoutMs", this.peer, "no response to a keep-alive ping");
      this.wire.destroy();
      return;
    }
    if (action === "ping") this.output.frame(FrameType.PING, 0, 0, this.keepAlive.nextPing(this.nowMs));
    this.flush();
    this.scheduleTimer();
  }

  /** Schedules `onExpire` for the earliest deadline. */
  scheduleTimer(): void {
    const { limits, timers } = this.engine;
    if (this.phase !== "closing") {
      let at = Math.min(this.keepAlive.nextCheckMs(), this.throttledUntilMs ?? Number.POSITIVE_INFINITY);
      at = Math.min(at, this.bandwidthPing.dueMs);
      if (!this.hasSettings) at = Math.min(at, this.openedMs + limits.handshakeMs);
      if (this.block !== undefined) at = Math.min(at, this.block.sinceMs + limits.headersMs);
      if (at === Number.POSITIVE_INFINITY) return timers.remove(this);
      if (this.wheelSlot >= 0 && at >= this.expiresMs) return; // The earlier timer will reschedule itself.
      timers.remove(this);
      this.expiresMs = at;
    } else timers.remove(this);
    timers.add(this);
  }
}
