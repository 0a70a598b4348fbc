import { AssertionError, free, giveAway, type MemberId, type PeerReceiver } from "@quorate/common";
import { equalBytes, formatId, type SnapshotSink } from "@quorate/common/internal";
import { Code } from "../grpc/status.js";
import type { IncomingStream } from "./peer-calls.js";
import type { ServiceHost } from "./service-host.js";
import { crcDigestHeader, SnapshotDigest } from "./snapshot-digest.js";
import { decodeSenderFrame, encodeReceiverFrame, type SenderFrame } from "./snapshot-frames.js";

/** A digest of the bytes from `from` to `upTo` of the snapshot with that header. */
type Digest = { readonly header: Uint8Array; readonly from: number; upTo: number; hash: SnapshotDigest };

/** Receives snapshots, at most one from each member at a time. */
export class SnapshotReceivers {
  private readonly host: ServiceHost;
  private readonly active = new Map<MemberId, ReceiveAttempt>();
  /** The digest of each member's last attempt, so that a resumed transfer can verify the whole snapshot. */
  private readonly digests = new Map<MemberId, Digest>();

  constructor(host: ServiceHost) {
    this.host = host;
  }

  /** Starts an attempt on an incoming call, and cancels the member's previous attempt. */
  accept(from: MemberId, call: IncomingStream): void {
    // Senders announce their CRC-32C digest with this header.
    if (call.metadata.get(crcDigestHeader[0]) !== crcDigestHeader[1]) {
      const message = "the sender runs a release before 0.6.0; upgrade through 0.6.0 and 0.7.0";
      return call.fail({ code: Code.FailedPrecondition, message });
    }
    const receiver = this.host.receiver();
    const previous = this.active.get(from);
    previous?.cancel();
    if (receiver === undefined || this.active.has(from)) {
      const message = receiver === undefined ? "the member is starting" : "the attempt before is not over";
      call.fail({ code: Code.Unavailable, message });
      return;
    }
    const attempt = new ReceiveAttempt(from, call, this.host, receiver, this.digests, () => this.active.delete(from));
    this.active.set(from, attempt);
    attempt.start();
  }

  stop(): void {
    for (const attempt of this.active.values()) attempt.cancel();
  }
}

/** One attempt to receive a snapshot from a member. Frames are processed sequentially. */
class ReceiveAttempt {
  private readonly from: MemberId;
  private readonly call: IncomingStream;
  private readonly host: ServiceHost;
  private readonly receiver: PeerReceiver;
  private readonly digests: Map<MemberId, Digest>;
  private readonly onEnded: () => void;
  /** The received frames that have not been processed yet. */
  private readonly waiting: SenderFrame[] = [];
  private waitingBytes = 0;
  private sink: SnapshotSink | undefined;
  private sizeBytes = 0;
  /** The digest that continues from earlier attempts, if any, and the digest of this attempt's bytes alone. */
  private activeDigests: Digest[] = [];
  private receivedBytes = 0;
  /** True while `processFrames` runs. */
  private isWorking = false;
  private isInputEnded = false;
  /** True once `sink.finish` has been called. The sink must not be aborted after that. */
  private isFinishing = false;
  private isCancelled = false;
  private isOver = false;
  /** Records the end of the transfer in the metrics. */
  private recordEnd: ReturnType<ServiceHost["metrics"]["startSnapshot"]> | undefined;
  private startMs = 0;

  constructor(
    from: MemberId,
    call: IncomingStream,
    host: ServiceHost,
    receiver: PeerReceiver,
    digests: Map<MemberId, Digest>,
    onEnded: () => void,
  ) {
    this.from = from;
    this.call = call;
    this.host = host;
    this.receiver = receiver;
    this.digests = digests;
    this.onEnded = onEnded;
  }

  start(): void {
    const { call } = this;
    call.onCancel(() => this.cancel());
    call.onMessage((bytes) => this.onFrame(bytes));
    call.onHalfClose(() => {
      this.isInputEnded = true;
      if (!this.isWorking) void this.processFrames();
    });
  }

  /** Cancels the attempt. The sink is aborted once its pending write has completed. */
  cancel(): void {
    this.isCancelled = true;
    if (!this.isWorking) this.fail(Code.Canceled, "cancelled");
  }

  private onFrame(bytes: Uint8Array): void {
    if (this.isOver || this.isCancelled) return;
    // Copy the bytes, because the view is valid only during this callback. `giveAway` lets the sink free the copy.
    const frame = decodeSenderFrame(giveAway(Buffer.from(bytes)));
    if (typeof frame === "string") {
      this.host.metrics.receiveFailures.add(1, { From: formatId(this.from) });
      this.call.fail({ code: Code.DataLoss, message: frame });
      return this.cancel();
    }
    this.waiting.push(frame);
    this.waitingBytes += bytes.length;
    if (this.waitingBytes > this.host.limits.snapshotWindowBytes) this.call.pauseReading();
    if (!this.isWorking) void this.processFrames();
  }

  /** Never rejects. */
  private async processFrames(): Promise<void> {
    this.isWorking = true;
    try {
      for (let frame = this.waiting.shift(); frame !== undefined && !this.isCancelled; frame = this.waiting.shift()) {
        if (frame.kind === "begin") this.begin(frame.header, frame.sizeBytes);
        else if (frame.kind === "chunk") await this.write(frame.offset, frame.data);
        else await this.finish(frame.digestFrom, frame.digest);
        if (this.isOver) break;
      }
      if (this.waiting.length === 0 && !this.isOver && !this.isCancelled) this.resume();
    } catch (error) {
      this.isWorking = false;
      if (error instanceof AssertionError) throw error;
      this.fail(Code.Internal, (error as Error).message); // Reports the sink's write error to the sender.
    }
    this.isWorking = false;
    if (this.isCancelled) this.fail(Code.Canceled, "cancelled");
    else if (this.isInputEnded && this.waiting.length === 0) this.fail(Code.InvalidArgument, "the snapshot is cut off");
  }

  private resume(): void {
    this.waitingBytes = 0;
    this.call.resumeReading();
  }

  private begin(header: Uint8Array, sizeBytes: number): void {
    const { host, from, call, receiver } = this;
    if (this.sink !== undefined) return this.fail(Code.InvalidArgument, "a second beginning");
    const sink = receiver.snapshot(from, header, sizeBytes);
    if (sink === undefined) return this.fail(Code.FailedPrecondition, "the snapshot is not wanted");
    this.sink = sink;
    this.sizeBytes = sizeBytes;
    this.receivedBytes = sink.receivedBytes;
    this.startMs = host.clock.monotonicMs();
    this.recordEnd = host.metrics.startSnapshot("receive", from);
    const known = this.digests.get(from);
    const isKnown = known?.upTo === this.receivedBytes && equalBytes(known.header, header);
    const fresh = { header, from: this.receivedBytes, upTo: this.receivedBytes, hash: new SnapshotDigest() };
    this.activeDigests = isKnown && known.from !== this.receivedBytes ? [known, fresh] : [fresh];
    this.digests.set(from, this.activeDigests[0] as Digest);
    const digestFrom = (this.activeDigests[0] as Digest).from;
    host.logger.info("receiving database snapshot", {
      "local-member-id": formatId(host.identity.self),
      "remote-snapshot-sender-id": formatId(from),
      "incoming-snapshot-bytes": sizeBytes,
      "received-bytes": this.receivedBytes,
    });
    call.send(encodeReceiverFrame({ kind: "begun", receivedBytes: this.receivedBytes, digestFrom }));
  }

  private async write(offset: number, first: Uint8Array): Promise<void> {
    const { sink } = this;
    const data = this.coalesceChunks(offset, first);
    if (sink === undefined || offset !== this.receivedBytes || offset + data.length > this.sizeBytes)
      return this.fail(Code.DataLoss, "chunk out of place");
    // The length and the digests are taken first, because the sink may free the bytes.
    const { length } = data;
    for (const digest of this.activeDigests) {
      digest.hash.update(data);
      digest.upTo = offset + length;
    }
    await sink.write(data);
    this.host.metrics.received.add(length, { From: formatId(this.from) });
    this.receivedBytes += length;
    this.call.send(encodeReceiverFrame({ kind: "taken", receivedBytes: this.receivedBytes }));
    if (this.waitingBytes > 0 && this.waiting.length === 0) this.resume();
  }

  /** Joins a chunk with the queued chunks that follow it, because each write costs a round trip to another thread. */
  private coalesceChunks(offset: number, first: Uint8Array): Uint8Array {
    const parts = [first];
    let end = offset + first.length;
    for (let next = this.waiting[0]; next?.kind === "chunk" && next.offset === end; next = this.waiting[0]) {
      parts.push(next.data);
      end += next.data.length;
      this.waiting.shift();
    }
    if (parts.length === 1) return first;
    const joined = giveAway(Buffer.concat(parts));
    parts.forEach(free);
    return joined;
  }

  private async finish(digestFrom: number, digest: Uint8Array): Promise<void> {
    const { sink, host } = this;
    const ours = this.activeDigests.find((known) => known.from === digestFrom);
    this.digests.delete(this.from); // A finalized digest cannot be resumed.
    const isComplete = sink !== undefined && this.receivedBytes === this.sizeBytes && ours !== undefined;
    if (!isComplete || !equalBytes(ours.hash.digest(), digest)) {
      this.fail(Code.FailedPrecondition, "the snapshot's checksum is wrong", { isCorrupt: true });
      return;
    }
    this.isFinishing = true;
    await sink.finish();
    this.isOver = true;
    this.sink = undefined;
    this.recordEnd?.({ isSuccess: true, tookMs: host.clock.monotonicMs() - this.startMs });
    host.logger.info("received and saved database snapshot", {
      "local-member-id": formatId(host.identity.self),
      "remote-snapshot-sender-id": formatId(this.from),
      "incoming-snapshot-bytes": this.sizeBytes,
    });
    this.onEnded();
    this.call.end();
  }

  private fail(code: number, message: string, options: { isCorrupt: boolean } = { isCorrupt: false }): void {
    if (this.isOver) return;
    this.isOver = true;
    this.waiting.length = 0;
    if (!this.isFinishing) this.sink?.abort(options);
    if (this.sink !== undefined) {
      this.recordEnd?.({ isSuccess: false, tookMs: this.host.clock.monotonicMs() - this.startMs });
      this.host.logger.warn("failed to receive database snapshot", {
        "local-member-id": formatId(this.host.identity.self),
        "remote-snapshot-sender-id": formatId(this.from),
        "received-bytes": this.receivedBytes,
        error: message,
      });
    }
    this.onEnded();
    this.call.fail({ code, message });
  }
}
