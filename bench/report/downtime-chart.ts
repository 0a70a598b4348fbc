// docs/downtime.svg: the downtime of a Go client with all endpoints under each fault, for each store that was measured.
import { durationOf, faultTitles, type GrayRun } from "./gray-failures.ts";

const width = 760;
const labelWidth = 250;
const barWidthMax = 380;
const barHeight = 14;
const top = 62;

export function makeDowntimeChart(run: GrayRun): string {
  const bars = run.rows.flatMap(({ scenario, side, median: { balanced } }) =>
    scenario === "quiet" || balanced === undefined ? [] : [{ scenario, side, seconds: balanced.down_s }],
  );
  const scale = barWidthMax / Math.max(1, ...bars.map(({ seconds }) => seconds));
  const shapes: string[] = [];
  let y = top;
  for (const [scenario, group] of Map.groupBy(bars, (bar) => bar.scenario)) {
    const middle = y + (group.length * barHeight) / 2 + 3;
    shapes.push(
      `<text x="${labelWidth - 8}" y="${middle}" text-anchor="end">${faultTitles[scenario] ?? scenario}</text>`,
    );
    for (const { side, seconds } of group) {
      const [name, color] = side === "quorate" ? ["Quorate", "#2563eb"] : [run.peer, "#6b7280"];
      const length = Math.max(1, Math.round(seconds * scale));
      shapes.push(
        `<rect x="${labelWidth}" y="${y}" width="${length}" height="${barHeight - 2}" fill="${color}"/>`,
        `<text x="${labelWidth + length + 6}" y="${y + 10}" fill="${color}">${name}: ${seconds.toFixed(1)} s</text>`,
      );
      y += barHeight;
    }
    y += 8;
  }
  const fault = durationOf(run, "fault");
  const title = `Downtime during a fault${fault === undefined ? "" : ` of ${fault}`} (lower is better)`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${y + 4}" font-family="sans-serif" font-size="12" role="img">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="${width / 2}" y="24" text-anchor="middle" font-size="14" font-weight="bold">${title}</text>`,
    `<text x="${width / 2}" y="44" text-anchor="middle">Official Go client with all endpoints; Quorate ${run.version}+${run.machine.commit}, ${run.date.slice(0, 10)}</text>`,
    ...shapes,
    "</svg>",
    "",
  ].join("\n");
}
