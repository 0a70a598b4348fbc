// The stages that a release must pass. scripts/release/README.md gives the reasons for this choice.
import { type Stage, stages } from "./stages.ts";

/** In the order in which they start, with their usual seconds in this order. Most suites run two at a time. */
const rows: readonly (readonly [name: string, seconds: number, releases: "all" | "minor" | "patch"])[] = [
  ["reproducible", 60, "all"],
  ["long-tests", 1710, "all"],
  ["sim", 1540, "all"],
  ["previous/footprint", 170, "all"],
  ["npm-test", 510, "all"],
  ["backup-search", 600, "minor"],
  ["console", 320, "minor"], // It checks diagnoses, so it runs beside the search, which has a low priority.
  ["sim-witness", 590, "minor"],
  ["binary", 50, "all"],
  ["upgrade", 120, "all"],
  ["chaos", 120, "all"],
  ["rollback", 140, "all"],
  ["crash", 150, "all"],
  ["soak/short", 300, "patch"],
  ["differential", 180, "minor"],
  ["gray-histories", 330, "minor"],
  ["etcd-robustness", 310, "minor"],
  ["witness-histories", 410, "minor"],
  ["leaks", 300, "minor"],
  ["gray-failures/short", 450, "minor"],
  ["soak/medium", 680, "minor"],
  ["etcd-common", 1060, "minor"],
  ["etcd-e2e", 760, "minor"],
];

/** A major release has the gate of a minor one. */
export function gateOf(version: string, previousVersion: string): Stage[] {
  const kind = version.startsWith(previousVersion.replace(/\d+$/, "")) ? "patch" : "minor";
  return rows
    .filter(([, , releases]) => releases === "all" || releases === kind)
    .map(([name, seconds]) => {
      const stage = stages.find((one) => one.name === name);
      if (stage === undefined) throw new Error(`the gate names ${name}, which is no stage`);
      return { ...stage, seconds };
    });
}
