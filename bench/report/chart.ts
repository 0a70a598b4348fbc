// docs/performance.svg: Quorate's throughput relative to the peer's, with the official Go client.
import { goFiguresOf } from "./go-figures.ts";
import type { Run } from "./runs.ts";

const width = 760;
const labelWidth = 380;
const barWidthMax = 330;
const top = 60;
const rowHeight = 22;

export function makeChart(run: Run): string {
  const bars = goFiguresOf(run).flatMap(({ name, throughput }) =>
    throughput === undefined ? [] : [{ name, ratio: throughput[0] / throughput[1] }],
  );
  const scale = barWidthMax / Math.max(1, ...bars.map(({ ratio }) => ratio));
  const bottom = top + bars.length * rowHeight;
  const parity = labelWidth + Math.round(scale);
  const title = `Throughput relative to ${run.peer}, with the official Go client (higher is better)`;
  const rows = bars.flatMap(({ name, ratio }, index) => {
    const y = top + index * rowHeight;
    const length = Math.round(ratio * scale);
    return [
      `<text x="${labelWidth - 8}" y="${y + 13}" text-anchor="end">${name}</text>`,
      `<rect x="${labelWidth}" y="${y}" width="${length}" height="16" fill="${ratio < 1 ? "#c2410c" : "#2563eb"}"/>`,
      `<text x="${Math.max(labelWidth + length, parity) + 6}" y="${y + 13}">${ratio.toFixed(2)}</text>`,
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${bottom + 10}" font-family="sans-serif" font-size="12" role="img">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="${width / 2}" y="24" text-anchor="middle" font-size="14" font-weight="bold">${title}</text>`,
    ...rows,
    `<path d="M${parity} ${top - 8}V${bottom}" stroke="#000" stroke-dasharray="4 3"/>`,
    `<text x="${parity}" y="${top - 12}" text-anchor="middle">etcd = 1</text>`,
    "</svg>",
    "",
  ].join("\n");
}
