import type { Clock, Timer, Tracer } from "@quorate/common";
import type { Change, WatchHub, WatchProgress, WatchSink } from "@quorate/mvcc";
import type { WorkAccount, Scheduler } from "../schedule/scheduler.js";
import { CatchUpSpans, type TracedStream } from "../tracing/catch-up-spans.js";

/** A stream can also regain capacity because other streams have drained, so full ones are polled this often. */
const retryMs = 10;
/** The minimum charge for a step, so that the budget also runs out under a simulated clock. */
const stepMsMin = 0.01;
/**
 * A busy thread has few event loop iterations, and may apply more in each than one step (one read of the history)
 * covers. So a stream gets one more step for every `stepBytes` that were applied since it last ran. A step reads twice
 * as much, with the previous values.
 */
const keepUp = { stepBytes: 262_144, changeBytes: 128, stepsMax: 4 };

/** `flow` (a user on a connection) and `request` say to whom the time is charged. A `Handle` identifies a watcher. */
type Stream<Handle> = WorkAccount & TracedStream & Readonly<{ sink: WatchSink<Handle> }>;
type Dependencies<Handle> = Readonly<{
  watchHub: WatchHub<Handle>;
  scheduler: Scheduler;
  /** Bytes of one read of the history; undefined for the hub's own bound. */
  stepBytes(): number | undefined;
}>;

/** Catches up unsynced watchers from the history, in steps that are scheduled and charged as their client's work. */
export class StreamCatchUp<Handle> {
  readonly #dependencies: Dependencies<Handle>;
  readonly #clock: Clock;
  readonly #spans: CatchUpSpans;
  readonly #scheduled = new Set<Stream<Handle>>();
  readonly #fullStreams = new Set<Stream<Handle>>();
  /** The bytes of changes applied while any stream was behind, and that total when each stream last ran. */
  #appliedBytes = 0;
  readonly #appliedBytesAtLastRun = new Map<Stream<Handle>, number>();
  #retry: Timer | undefined;

  constructor(dependencies: Dependencies<Handle>, ports: { clock: Clock; tracer?: Tracer | undefined }) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
    this.#spans = new CatchUpSpans(ports.tracer);
  }

  /** A watcher of the stream has fallen behind, or the stream has space again. */
  wake(stream: Stream<Handle>): void {
    if (stream.trace !== undefined && this.#dependencies.watchHub.progressOf(stream.sink) !== "idle")
      this.#spans.behind(stream);
    if (this.#scheduled.has(stream)) return;
    this.#fullStreams.delete(stream);
    this.#scheduled.add(stream);
    const { flow, request } = stream;
    this.#dependencies.scheduler.enqueue("step", {
      flow,
      request,
      costMsMin: stepMsMin,
      run: () => this.#runSteps(stream),
    });
  }

  applied(changes: readonly Change[]): void {
    if (this.#appliedBytesAtLastRun.size === 0) return;
    for (const { valueBytes = 0 } of changes) this.#appliedBytes += valueBytes + keepUp.changeBytes;
  }

  /** The stream has ended. */
  forget(stream: Stream<Handle>): void {
    this.#spans.end(stream);
    this.#appliedBytesAtLastRun.delete(stream);
    this.#fullStreams.delete(stream);
  }

  stop(): void {
    this.#retry?.cancel();
  }

  #runSteps(stream: Stream<Handle>): void {
    this.#scheduled.delete(stream);
    const appliedBytes = this.#appliedBytes - (this.#appliedBytesAtLastRun.get(stream) ?? this.#appliedBytes);
    const steps = Math.min(1 + Math.floor(appliedBytes / keepUp.stepBytes), keepUp.stepsMax);
    // "more": events remain. "waiting": the client must read first. "idle": all watchers have caught up.
    let progress: WatchProgress = "more";
    for (let step = 0; step < steps && progress === "more" && (step === 0 || !stream.sink.isFull); step++) {
      progress = this.#dependencies.watchHub.advanceSink(stream.sink, this.#dependencies.stepBytes());
      this.#spans.stepped(stream, progress);
    }
    if (progress === "idle") this.#appliedBytesAtLastRun.delete(stream);
    else this.#appliedBytesAtLastRun.set(stream, this.#appliedBytes);
    if (progress === "idle") stream.sink.flush?.();
    else if (progress === "more") this.wake(stream);
    else if (progress === "waiting") {
      this.#fullStreams.add(stream);
      this.#retryLater();
    }
  }

  #retryLater(): void {
    this.#retry ??= this.#clock.after(retryMs, () => {
      this.#retry = undefined;
      for (const stream of this.#fullStreams) if (!stream.sink.isFull) this.wake(stream);
      if (this.#fullStreams.size > 0) this.#retryLater();
    });
  }
}
