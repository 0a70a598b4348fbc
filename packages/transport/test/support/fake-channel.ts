import type { CallChannel } from "../../src/calls/call-channel.js";
import type { CallOutcome, CallRequest, StreamRequest } from "../../src/calls/call-outcome.js";
import type { CallStream, CallStreamEvents } from "../../src/calls/streaming-client-call.js";

/** A stream whose server is the test. */
export class FakeStream implements CallStream {
  readonly wasSent = true;
  readonly request: StreamRequest;
  readonly events: CallStreamEvents;
  readonly written: Buffer[] = [];
  /** What to call when the system has taken a message. */
  readonly untaken: (() => void)[] = [];
  isEnded = false;
  isCancelled = false;

  constructor(request: StreamRequest, events: CallStreamEvents) {
    this.request = request;
    this.events = events;
  }

  write(message: Uint8Array, taken?: () => void): void {
    this.written.push(Buffer.from(message));
    if (taken !== undefined) this.untaken.push(taken);
  }

  end(): void {
    this.isEnded = true;
  }

  cancel(): void {
    this.isCancelled = true;
  }

  pause(): void {}

  resume(): void {}
}

/** A channel whose server is the test. */
export class FakeChannel implements CallChannel {
  readonly streams: FakeStream[] = [];
  readonly calls: { request: CallRequest; resolve(outcome: CallOutcome): void }[] = [];
  isClosed = false;

  call(request: CallRequest): Promise<CallOutcome> {
    return new Promise((resolve) => this.calls.push({ request, resolve }));
  }

  stream(request: StreamRequest, events: CallStreamEvents): FakeStream {
    const stream = new FakeStream(request, events);
    this.streams.push(stream);
    return stream;
  }

  close(): void {
    this.isClosed = true;
  }
}
