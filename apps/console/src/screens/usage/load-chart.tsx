import { translate, formatDuration } from "../../language/translate.js";
import type { MemberLoad } from "../../member/usage.js";

const historySeconds = 900;
const windowSeconds = 60;
export const agoSecondsMax = historySeconds - windowSeconds;
/** The possible maxima of the vertical axis. The smallest one that fits the peak is used. */
const scalesPercent = [1, 2, 5, 10, 20, 50];
const colors = ["var(--accent)", "var(--careful)", "var(--bad)", "var(--text)", "var(--good)"];
const dashes = ["none", "7 3", "2 3"];

const strokeOf = (at: number) => ({ stroke: colors[at % colors.length], strokeDasharray: dashes[at % dashes.length] });

/**
 * A line for each member over the last 15 minutes, with the selected minute shaded. `timeline_ppm` is the share of the
 * member's time that clients took, in parts per million. The selected minute ended `agoSeconds` ago.
 */
export function LoadChart({ members, agoSeconds }: { members: readonly MemberLoad[]; agoSeconds: number }) {
  const peakPercent = Math.max(0, ...members.flatMap(({ timeline_ppm = [] }) => timeline_ppm)) / 10_000;
  const scale = scalesPercent.find((percent) => percent >= peakPercent) ?? 100;
  const pointsOf = (steps: readonly number[] = []): string =>
    steps.map((ppm, at) => `${(at * historySeconds) / (steps.length - 1)},${100 - ppm / 100 / scale}`).join(" ");
  const title = translate("Share of each member's time spent on clients");
  return (
    <figure class="load-chart">
      <figcaption>
        <strong>{title}</strong>
        {members.map(({ member_id: id, member_name: name = "", not_reporting: reason }, at) => (
          <span key={id}>
            <svg width="24" height="8" aria-hidden="true">
              <polyline points="0,4 24,4" style={strokeOf(at)} />
            </svg>{" "}
            {reason === undefined ? name : translate("{name} is not reporting: {reason}", { name, reason })}
          </span>
        ))}
      </figcaption>
      <span class="faint">{scale} %</span>
      <svg viewBox={`0 0 ${historySeconds} 100`} preserveAspectRatio="none" role="img" aria-label={title}>
        <rect x={agoSecondsMax - agoSeconds} width={windowSeconds} height="100" />
        {members.map((member, at) => (
          <polyline key={member.member_id} points={pointsOf(member.timeline_ppm)} style={strokeOf(at)} />
        ))}
      </svg>
      <div class="faint axis">
        {[900, 600, 300].map((seconds) => (
          <span key={seconds}>−{formatDuration(seconds)}</span>
        ))}
        <span>{translate("now")}</span>
      </div>
    </figure>
  );
}
