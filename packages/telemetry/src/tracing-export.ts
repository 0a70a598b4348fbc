import { type Attributes, ROOT_CONTEXT, type TextMapGetter } from "@opentelemetry/api";
import { getNumberFromEnv, W3CTraceContextPropagator } from "@opentelemetry/core";
import { BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { type Logger, preciseTracer, RealClock } from "@quorate/common";
import { serviceResource } from "./service-resource.js";
import { openSpanExporter } from "./span-exporter.js";
import { TraceSampler } from "./trace-sampler.js";
import type { Tracing, TracingOptions } from "./tracing.js";

/** Spans that wait for the collector; more are dropped. */
const queueMax = 8192;
const batchMax = 512;
const batchDelayMs = 1000;
const exportTimeoutMs = 5000;

/** Returns the value of a request header by its name. */
type HeaderSource = (name: string) => string | undefined;

const headers: TextMapGetter<HeaderSource> = { get: (source, name) => source(name), keys: () => [] };

/** The part of tracing that needs the exporter; `startTracing` loads it. */
export async function startExport(options: TracingOptions, logger: Logger): Promise<Tracing> {
  const sampler = new TraceSampler(options.samplingPerMillion, logger);
  let attributeSource: ((attributes: Attributes) => Attributes) | undefined;
  const provider = new TracerProvider({
    sampler,
    resource: serviceResource(options),
    spanProcessors: [
      {
        onStart() {},
        onEnding: (span) => void span.setAttributes(attributeSource?.(span.attributes) ?? {}),
        onEnd() {},
        async forceFlush() {},
        async shutdown() {},
      },
      new BatchSpanProcessor({
        exporter: await openSpanExporter(options.address, logger),
        maxQueueSize: batchSetting("MAX_QUEUE_SIZE", queueMax),
        maxExportBatchSize: batchSetting("MAX_EXPORT_BATCH_SIZE", batchMax),
        scheduledDelayMillis: batchSetting("SCHEDULE_DELAY", batchDelayMs),
        exportTimeoutMillis: batchSetting("EXPORT_TIMEOUT", exportTimeoutMs),
      }),
    ],
  });
  const propagator = new W3CTraceContextPropagator();
  const clock = new RealClock();
  return {
    tracer: (name) =>
      Object.assign(preciseTracer(provider.getTracer(name), clock), { sample: sampler.sample.bind(sampler) }),
    propagator,
    contextOf: (get) => propagator.extract(ROOT_CONTEXT, get, headers),
    addAttributes(source) {
      attributeSource = source;
    },
    setSamplingRate: (perMillion) => sampler.setRate(perMillion),
    flush: () => provider.forceFlush(),
    // An unreachable collector must not keep a member from stopping. Losing its spans is acceptable.
    shutdown: () => provider.shutdown().catch(() => {}),
  };
}

function batchSetting(name: string, fallback: number): number {
  const value = getNumberFromEnv(`OTEL_BSP_${name}`);
  return value !== undefined && Number.isInteger(value) && value > 0 ? value : fallback;
}
