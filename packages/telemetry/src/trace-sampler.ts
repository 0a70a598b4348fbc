import {
  type Context,
  createContextKey,
  ROOT_CONTEXT,
  type SpanContext,
  SpanKind,
  TraceFlags,
  trace,
} from "@opentelemetry/api";
import { getStringFromEnv } from "@opentelemetry/core";
import {
  AlwaysOnSampler,
  ParentBasedSampler,
  type Sampler,
  type SamplingResult,
  TraceIdRatioBasedSampler,
} from "@opentelemetry/sdk-trace";
import type { Logger } from "@quorate/common";

const million = 1_000_000;
const sampledRootKey = createContextKey("quorate: this request was chosen as the root of a trace");
const sampledRootContext = ROOT_CONTEXT.setValue(sampledRootKey, true);
const always = new AlwaysOnSampler();
/** These are rare, and their traces matter most when no request gets through. */
const rareSpans: ReadonlySet<string> = new Set(["raft.election", "core.repair", "core.alarm"]);
/** These start their own traces, but follow the sampling decision of the stream or the grant that they link to. */
const linkedSpans: ReadonlySet<string> = new Set(["core.keep-alive", "core.lease-expiry"]);

/**
 * Samples by the configured rate, or as `OTEL_TRACES_SAMPLER` says. OpenTelemetry's SDK reads that variable only in
 * `sdk-node`, which registers global providers, so its values are mapped to the SDK's samplers here.
 *
 * A request is decided once, at its server span: inner spans follow their parent, on other members too.
 */
export class TraceSampler implements Sampler {
  readonly #logger: Logger;
  #ratio = 0;
  #isParentBased = true;
  #byRatio: Sampler = always;
  #byParent: Sampler = always;

  constructor(perMillion: number, logger: Logger) {
    this.#logger = logger;
    this.setRate(perMillion);
  }

  setRate(perMillion: number): void {
    // The settings that follow from the configured rate. The environment is read only if that rate is not positive.
    const given = { ratio: Math.min(Math.max(perMillion, 0), million) / million, isParentBased: true };
    const { ratio, isParentBased } = (perMillion > 0 ? undefined : readEnvironment(this.#logger)) ?? given;
    this.#ratio = ratio;
    this.#isParentBased = isParentBased;
    this.#byRatio = new TraceIdRatioBasedSampler(ratio);
    this.#byParent = new ParentBasedSampler({ root: this.#byRatio });
  }

  /**
   * Decides before any span is built whether a request may be traced, and returns its span's parent context if so. One
   * random number costs far less than the trace ID by which the SDK decides.
   */
  sample(parent: SpanContext | undefined): Context | undefined {
    if (parent === undefined) return this.#ratio > 0 && Math.random() < this.#ratio ? sampledRootContext : undefined;
    const isPossible = this.#isParentBased ? isSampled(parent) : this.#ratio > 0;
    return isPossible ? trace.setSpanContext(ROOT_CONTEXT, parent) : undefined;
  }

  shouldSample(...span: Parameters<Sampler["shouldSample"]>): SamplingResult {
    const [context, , name, kind, , links] = span;
    const isRare = rareSpans.has(name) && (this.#isParentBased || this.#ratio > 0);
    const followsLink = linkedSpans.has(name) && links.some((link) => isSampled(link.context));
    if (isRare || followsLink || context.getValue(sampledRootKey) === true) return always.shouldSample();
    return (kind === SpanKind.SERVER && !this.#isParentBased ? this.#byRatio : this.#byParent).shouldSample(...span);
  }

  toString(): string {
    return (this.#isParentBased ? this.#byParent : this.#byRatio).toString();
  }
}

function isSampled({ traceFlags }: SpanContext): boolean {
  return (traceFlags & TraceFlags.SAMPLED) !== 0;
}

function readEnvironment(logger: Logger): { ratio: number; isParentBased: boolean } | undefined {
  const name = getStringFromEnv("OTEL_TRACES_SAMPLER")?.trim().toLowerCase();
  if (name === undefined) return undefined;
  const [, prefix, root] = /^(parentbased_)?(always_on|always_off|traceidratio)$/.exec(name) ?? [];
  if (root === undefined) {
    logger.warn("ignored unsupported OTEL_TRACES_SAMPLER", { value: name });
    return undefined;
  }
  const ratio = root === "traceidratio" ? readRatio(logger) : root === "always_on" ? 1 : 0;
  return { ratio, isParentBased: prefix !== undefined };
}

function readRatio(logger: Logger): number {
  const value = getStringFromEnv("OTEL_TRACES_SAMPLER_ARG") ?? "1";
  if (Number(value) >= 0 && Number(value) <= 1) return Number(value);
  logger.warn("ignored OTEL_TRACES_SAMPLER_ARG: it is not a number from 0 to 1", { value });
  return 1;
}
