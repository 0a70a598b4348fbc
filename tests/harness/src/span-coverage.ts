/** A span's name, and its times in milliseconds. */
export type TimedSpan = Readonly<{ name: string; startMs: number; endMs: number }>;

export type Coverage = Readonly<{
  totalMs: number;
  coveredMs: number;
  /** Describes the longest period without a span. */
  longestGap: string;
}>;

/** The share of a slow request's time that spans must explain, and the duration above which a request is slow. */
export const coverageGoal = { share: 0.9, slowMs: 100 } as const;

/** These span a whole request or only group other spans, so they name no cause. */
const envelopes = /\/|^core\.(keep-alive|propose|read-index|range)$/;

/** How much of a request's time the spans of its trace explain. @param spans those of the member that has served it. */
export function coverageOf(request: TimedSpan, spans: readonly TimedSpan[]): Coverage {
  const { startMs, endMs } = request;
  const causes = spans.filter((span) => !envelopes.test(span.name) && span.startMs < endMs);
  const response = { name: "the response", startMs: endMs, endMs };
  let reached = { ms: startMs, by: "the start" };
  let [uncoveredMs, longestMs, longestGap] = [0, 0, "no gap"];
  for (const span of [...causes.sort((a, b) => a.startMs - b.startMs), response]) {
    const gapMs = Math.max(0, span.startMs - reached.ms);
    uncoveredMs += gapMs;
    if (gapMs > longestMs)
      [longestMs, longestGap] = [gapMs, `${gapMs.toFixed(0)} ms between ${reached.by} and ${span.name}`];
    if (span.endMs >= reached.ms) reached = { ms: span.endMs, by: span.name };
  }
  return { totalMs: endMs - startMs, coveredMs: endMs - startMs - uncoveredMs, longestGap };
}
