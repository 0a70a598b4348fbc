import {
  type Clock,
  free,
  giveAway,
  type Logger,
  type MemberId,
  type Random,
  type SnapshotSource,
  type Timer,
} from "@quorate/common";
import { formatId, withCode } from "@quorate/common/internal";
import { Code, type Status } from "../grpc/status.js";
import { backoffMs } from "./backoff.js";
import { peerMethods } from "./channel-stream.js";
import type { OutgoingStream, StreamClient } from "./peer-calls.js";
import type { PeerLimits } from "./peer-limits.js";
import type { PeerMetrics } from "./peer-metrics.js";
import { crcDigestHeader, SnapshotDigest } from "./snapshot-digest.js";
import { decodeReceiverFrame, encodeSenderFrame } from "./snapshot-frames.js";

/** The destination of a snapshot, and the means to connect to it. */
export interface SnapshotRoute {
  readonly member: MemberId;
  /**
   * Opens a client for one attempt, and may throw.
   * @param unanswered the number of consecutive attempts that got no response.
   */
  openClient(unanswered: number): StreamClient;
  readonly headers: ReadonlyMap<string, string>;
}

type Ports = Readonly<{ clock: Clock; random: Random; logger: Logger; metrics: PeerMetrics; limits: PeerLimits }>;
/** How an attempt has ended. Only "broken" is retried. "unreadable" means that the local source has failed. */
type Outcome = "delivered" | "refused" | "broken" | "unreadable";

const paceStepMs = 2;

/**
 * Sends one snapshot to one peer. After a broken connection it retries with backoff, and resumes at the offset that the
 * receiver reports. A window of unacknowledged bytes and a rate limit pace the chunks.
 */
export class SnapshotSender {
  readonly member: MemberId;
  private readonly route: SnapshotRoute;
  private readonly source: SnapshotSource;
  private readonly ports: Ports;
  private call: OutgoingStream | undefined;
  /** How the running attempt has ended, or undefined. */
  private outcome: Outcome | undefined;
  private lastReason = "";
  private acknowledgedBytes = 0;
  /** True once the receiver has answered the current attempt with the offset to resume at. */
  private hasBegun = false;
  private isCancelled = false;
  /** Resolves `waitForChange`, after a frame from the receiver or the end of the attempt. */
  private notifyChange: (() => void) | undefined;
  private stallTimer: Timer | undefined;
  /** The offset of the first byte that `hash` covers. */
  private digestFrom = 0;
  private hash = new SnapshotDigest();
  /** The digest's state at each offset at which the receiver might resume. */
  private readonly digests = new Map<number, SnapshotDigest>();

  constructor(route: SnapshotRoute, source: SnapshotSource, ports: Ports) {
    this.member = route.member;
    this.route = route;
    this.source = source;
    this.ports = ports;
  }

  /** Runs the transfer and closes the source. Never rejects. @returns whether the peer has stored the snapshot. */
  async run(): Promise<boolean> {
    const { logger, clock } = this.ports;
    const fields = { "remote-peer-id": formatId(this.member), bytes: this.source.sizeBytes };
    const startMs = clock.monotonicMs();
    logger.info("sending database snapshot", fields);
    const end = this.ports.metrics.startSnapshot("send", this.member);
    const outcome = await this.attempts();
    this.source.close();
    const isDelivered = outcome === "delivered";
    end({ isSuccess: isDelivered, tookMs: clock.monotonicMs() - startMs });
    if (isDelivered) logger.info("sent database snapshot", fields);
    else logger.warn("failed to send database snapshot", { ...fields, error: this.lastReason });
    return isDelivered;
  }

  /** Aborts the transfer. */
  cancel(): void {
    this.isCancelled = true;
    this.end("broken", "cancelled");
  }

  private async attempts(): Promise<Outcome> {
    const { limits, random, clock } = this.ports;
    let failures = 0;
    // An attempt that gets beyond this offset has made progress, which restarts the count of failures.
    let furthestBytes = 0;
    for (let unanswered = 0; ; unanswered = this.hasBegun ? 0 : unanswered + 1) {
      const outcome = await this.attempt(unanswered);
      if (outcome !== "broken" || this.isCancelled) return outcome;
      failures = this.acknowledgedBytes > furthestBytes ? 1 : failures + 1;
      furthestBytes = Math.max(furthestBytes, this.acknowledgedBytes);
      if (failures >= limits.snapshotAttemptsMax) return outcome;
      await new Promise<void>((resolve) => {
        clock.after(backoffMs(failures, limits, random), resolve);
      });
      if (this.isCancelled) return outcome;
    }
  }

  private async attempt(unanswered: number): Promise<Outcome> {
    this.outcome = undefined;
    this.hasBegun = false;
    let client: StreamClient;
    try {
      client = this.route.openClient(unanswered);
    } catch (error) {
      this.lastReason = (error as Error).message; // An unusable URL or certificate may be fixed before a retry.
      return "broken";
    }
    const request = { path: peerMethods.snapshot, metadata: new Map([...this.route.headers, crcDigestHeader]) };
    const call = client.stream(request, {
      message: (bytes) => {
        if (this.outcome === undefined) this.onReceiverFrame(bytes);
      },
      ended: (status) => this.ended(status),
    });
    this.call = call;
    this.restartStallTimer();
    const { header, sizeBytes } = this.source;
    call.write(encodeSenderFrame({ kind: "begin", sizeBytes, header }));
    while (!this.hasBegun && this.outcome === undefined) await this.waitForChange();
    try {
      if (this.outcome === undefined) await this.sendRest(call);
    } catch (error) {
      this.end("unreadable", (error as Error).message); // The source cannot be read, so a retry would not help.
    }
    while (this.outcome === undefined) await this.waitForChange();
    this.stallTimer?.cancel();
    call.cancel();
    client.close();
    return this.outcome;
  }

  private async sendRest(call: OutgoingStream): Promise<void> {
    const { snapshotChunkBytes, snapshotWindowBytes } = this.ports.limits;
    let offset = this.acknowledgedBytes;
    const pace = this.createRateLimiter(offset);
    for await (const sourceChunk of this.source.chunks(offset)) {
      for (let at = 0; at < sourceChunk.length; at += snapshotChunkBytes) {
        while (this.outcome === undefined && offset - this.acknowledgedBytes >= snapshotWindowBytes)
          await this.waitForChange();
        await pace(offset);
        if (this.outcome !== undefined) return;
        const data = sourceChunk.subarray(at, at + snapshotChunkBytes);
        call.write(giveAway(encodeSenderFrame({ kind: "chunk", offset, data })));
        this.ports.metrics.sent.add(data.length, { To: formatId(this.member) });
        offset += data.length;
        this.hash.update(data);
        this.digests.set(offset, this.hash.copy());
      }
      free(sourceChunk);
    }
    if (offset !== this.source.sizeBytes)
      throw withCode("transport/wrong-size", new Error(`snapshot of ${offset} bytes, not ${this.source.sizeBytes}`));
    call.write(encodeSenderFrame({ kind: "end", digestFrom: this.digestFrom, digest: this.hash.digest() }));
    call.end();
  }

  /** Returns a function that delays the chunk at an offset as long as the rate limit requires. */
  private createRateLimiter(fromByte: number): (offset: number) => Promise<void> | undefined {
    const { clock, limits } = this.ports;
    const startMs = clock.monotonicMs();
    return (offset) => {
      const dueMs = startMs + ((offset - fromByte) * 1000) / limits.snapshotBytesPerSecondMax;
      const aheadMs = dueMs - clock.monotonicMs();
      // Timers cannot resolve a shorter delay.
      return aheadMs < paceStepMs ? undefined : new Promise((resolve) => clock.after(aheadMs, resolve));
    };
  }

  private onReceiverFrame(bytes: Buffer): void {
    const frame = decodeReceiverFrame(bytes);
    const isValid = frame !== undefined && frame.receivedBytes <= this.source.sizeBytes;
    if (!isValid) return this.end("broken", "malformed answer");
    if (frame.kind === "begun") {
      if (this.hasBegun) return this.end("broken", "malformed answer");
      this.hasBegun = true;
      this.acknowledgedBytes = frame.receivedBytes;
      this.resumeDigest(frame.receivedBytes, frame.digestFrom);
    } else this.acknowledgedBytes = Math.max(this.acknowledgedBytes, frame.receivedBytes);
    for (const offset of this.digests.keys()) if (offset < this.acknowledgedBytes) this.digests.delete(offset);
    this.restartStallTimer();
    this.notifyChange?.();
  }

  /**
   * Resumes the digest at `offset` if a saved state matches the receiver's digest. Otherwise starts a new one there.
   */
  private resumeDigest(offset: number, digestFrom: number): void {
    const known = digestFrom === this.digestFrom ? this.digests.get(offset) : undefined;
    if (known === undefined) this.digestFrom = offset;
    this.hash = known?.copy() ?? new SnapshotDigest();
    this.digests.clear();
    this.digests.set(offset, this.hash.copy());
  }

  /** Ends the attempt when the receiver is silent for too long. */
  private restartStallTimer(): void {
    this.stallTimer?.cancel();
    const { clock, limits } = this.ports;
    this.stallTimer = clock.after(limits.snapshotStallMs, () => this.end("broken", "the receiver is silent"));
  }

  private ended({ code, message }: Status): void {
    if (code === Code.OK) this.end("delivered", "");
    else this.end(code === Code.FailedPrecondition ? "refused" : "broken", message);
  }

  private end(outcome: Outcome, reason: string): void {
    if (this.outcome !== undefined) return;
    this.outcome = outcome;
    this.lastReason = reason;
    this.call?.cancel();
    this.notifyChange?.();
  }

  private waitForChange(): Promise<void> {
    return new Promise((resolve) => {
      this.notifyChange = resolve;
    });
  }
}
