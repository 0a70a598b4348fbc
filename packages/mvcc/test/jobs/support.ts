import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { LogFields, Logger, Meter, MetricDefinition } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import { vi } from "vitest";
import { faultOfFailure } from "../../src/backend/failures.js";
import { FileGuard } from "../../src/backend/file/file-guard.js";
import type { Backend, BackendJob, BackendResult, BackendSize } from "../../src/backend/jobs.js";
import { HashLock } from "../../src/jobs/hash-lock.js";
import { Scheduler, type Work } from "../../src/jobs/scheduler.js";
import { UnusedSpaceMeasurements } from "../../src/jobs/unused-space-measurements.js";
import { MvccTelemetry } from "../../src/jobs/telemetry.js";
import { MvccError } from "../../src/mvcc-error.js";
import { FileOwner } from "../../src/owner/file-owner.js";
import { ManualClock } from "../support/open.js";

export const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
export const errorWith = (code: string): Error => Object.assign(new Error(code), { code });
export const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };

/** What a promise has come to so far: "pending", its value, or its error. */
export function follow(promise: Promise<unknown>): () => Promise<unknown> {
  let outcome: unknown = "pending";
  const note = (value: unknown): void => {
    outcome = value;
  };
  promise.then(note, note);
  return () => settle().then(() => outcome);
}

/** Ports that keep what they are told. */
export function buildRecorder() {
  const lines: [string, LogFields | undefined][] = [];
  const at = (level: string) => (message: string, fields?: LogFields) =>
    void lines.push([`${level}: ${message}`, fields]);
  const logger: Logger = { debug() {}, info: at("info"), warn: at("warn"), error: at("error"), fatal: at("fatal") };
  const definitions: MetricDefinition[] = [];
  const values: Record<string, number[]> = {};
  const define = (definition: MetricDefinition) => {
    definitions.push(definition);
    const record = (value: number, labels = {}): void => {
      const name = [definition.name.replace("mvcc.", ""), ...Object.values(labels)].join(" ");
      values[name] = [...(values[name] ?? []), value];
    };
    return { add: record, set: record, record };
  };
  const meter: Meter = { counter: define, gauge: define, histogram: define };
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  const clock = new ManualClock();
  clock.advance(5000);
  return {
    ports: { clock, logger, meter, tracer },
    clock,
    lines,
    definitions,
    values,
    spans: () => exporter.getFinishedSpans(),
  };
}

/** A real scheduler and owner above a database whose jobs end when and how the test says. */
export function buildJobs(initial: Partial<BackendSize> = {}, pacing?: Pick<Pacing, "restMs">) {
  const recorder = buildRecorder();
  const { ports } = recorder;
  const size = {
    ...{ pageBytes: 1000, pages: 100, freePages: 0, unusedPages: 0, walBytes: 0, lastRowId: 0, historyRows: 0 },
    ...{ savedBytes: 0, extremeSavedBytes: 0, format: 2, isConverted: true, ...initial },
  } as { -readonly [Name in keyof BackendSize]: BackendSize[Name] };
  const running: Parameters<Backend["run"]>[] = [];
  const body = { run: (...call: Parameters<Backend["run"]>) => void running.push(call) } as Backend;
  const [urgent, fatal] = [vi.fn<() => Work | undefined>(), vi.fn<(error: Error) => void>()];
  const failed = (_: unknown, __: unknown, cause: Error) => new MvccError(faultOfFailure("/db", cause));
  const scheduler = new Scheduler(body, { ...ports, pacing: pacing as Pacing }, urgent, {
    changed() {},
    failed,
    fatal,
  });
  const owner = new FileOwner({ path: "/db" }, { ...ports, measureFreeBytes: async () => undefined });
  owner.attach({ usedBytes: () => 0, fileBytes: () => 0, wake: () => scheduler.dispatch(), isAwaited: () => false });
  const parts = {
    ...{
      ...ports,
      ports,
      scheduler,
      owner,
      path: "/db",
      guard: new FileGuard(),
      lock: new HashLock(),
      size: () => size,
    },
    telemetry: new MvccTelemetry(ports.tracer, ports.meter),
    spaceMeasurements: new UnusedSpaceMeasurements(scheduler, () => size),
  };
  const job = (): BackendJob | undefined => running[0]?.[0];
  return {
    ...{ ...recorder, parts, scheduler, owner, size, urgent, fatal, job },
    /** Ends the running job. @returns the kind of the next one. */
    finish(result: Partial<BackendResult> | Error = {}): string | undefined {
      const [, done, fail] = running.shift() as Parameters<Backend["run"]>;
      if (result instanceof Error) fail(result);
      else done({ size: { ...size }, workMs: 0, ...result });
      return job()?.kind;
    },
    /** @returns the kind of the job that runs after this time. */
    after(ms: number): string | undefined {
      recorder.clock.advance(ms);
      return job()?.kind;
    },
  };
}
