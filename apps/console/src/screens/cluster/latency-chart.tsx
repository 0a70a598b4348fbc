import { translate } from "../../language/translate.js";
import type { Sample } from "../../member/health.js";

const barCount = 120;
const height = 34;
const fullBarMs = 1000;

/** A bar chart of a member's latency in the recent polls. A poll without a response is a full red bar. */
export function LatencyChart({ samples }: { samples: readonly Sample[] }) {
  const last = samples.at(-1)?.tookMs;
  const failures = samples.filter(({ tookMs }) => tookMs === undefined).length;
  const label =
    last === undefined
      ? translate("No response")
      : failures === 0
        ? translate("Latency {ms} ms", { ms: Math.round(last) })
        : translate("Latency {ms} ms; {failures} of {all} probes failed", {
            ms: Math.round(last),
            failures,
            all: samples.length,
          });
  return (
    <figure class="answer-times">
      <svg viewBox={`0 0 ${barCount * 3} ${height}`} preserveAspectRatio="none" aria-hidden="true">
        {samples.map(({ atMs, tookMs }, at) => {
          const bar = tookMs === undefined ? height : barHeight(tookMs);
          const x = (barCount - samples.length + at) * 3;
          return (
            <rect key={atMs} class={tookMs === undefined ? "none" : ""} x={x} y={height - bar} width={2} height={bar} />
          );
        })}
      </svg>
      <figcaption>{label}</figcaption>
    </figure>
  );
}

/** The height is logarithmic, because latencies range from under a millisecond to a second. */
function barHeight(tookMs: number): number {
  const share = Math.log10(1 + tookMs) / Math.log10(1 + fullBarMs);
  return Math.max(3, Math.min(1, share) * (height - 2));
}
