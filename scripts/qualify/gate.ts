// The stages that a release must pass. scripts/release/README.md gives the reasons for this choice.
import { type Stage, stages } from "./stages.ts";

/** In the order in which they start, with their usual seconds in this order. Most suites run two at a time. */
const rows: readonly (readonly [name: string, seconds: number, releases: "all" | "minor" | "patch"])[] = [
  ["reproducible", 30, "all"],
  ["long-tests", 2040, "all"],
  ["sim", 2050, "all"],
  ["previous/footprint", 170, "all"],
  ["npm-test", 440, "all"],
  ["backup-search", 1040, "minor"],
  ["console", 510, "minor"], // It checks diagnoses, so it runs beside the search, which has a low priority.
  ["sim-witness", 170, "minor"],
  ["registry", 100, "minor"],
  ["binary", 30, "all"],
  ["upgrade", 100, "all"],
  ["chaos", 70, "all"],
  ["rollback", 80, "all"],
  ["crash", 130, "all"],
  ["soak/short", 300, "patch"],
  ["differential", 150, "minor"],
  ["gray-histories", 300, "minor"],
  ["etcd-robustness", 440, "minor"],
  ["witness-histories", 400, "minor"],
  ["leaks", 340, "minor"],
  ["gray-failures/short", 450, "minor"],
  ["soak/medium", 650, "minor"],
  ["etcd-common", 860, "minor"],
  ["etcd-e2e", 910, "minor"],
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
