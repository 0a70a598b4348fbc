// The clusters that are measured, and what Quorate may cost in them.
import type { Limits } from "@quorate/tests-harness";

/** `churn` is the number of pods that are replaced each second. */
export type Scenario = Readonly<{ members: number; nodes: number; churn: number; limits: Limits }>;

export const scenarios: Readonly<Record<string, Scenario>> = {
  one: { members: 1, nodes: 200, churn: 3, limits: {} },
  three: { members: 3, nodes: 200, churn: 3, limits: {} },
  small: { members: 1, nodes: 30, churn: 1, limits: { millicores: 200, memoryBytes: 256 * 2 ** 20 } },
  tiny: { members: 1, nodes: 10, churn: 1, limits: { millicores: 100, memoryBytes: 128 * 2 ** 20 } },
};

/** Of the member that used the most. `meanMs` is the API server's wait for the store. */
export type Phase = Readonly<
  Record<"requestsPerSecond" | "millicores" | "anonymousMiB" | "writtenKBPerSecond" | "meanMs", number>
>;
/** `failures` and `leaderChanges` count from the moment at which the API server is ready. */
export type Result = Readonly<
  { startCpuSeconds: number; idle: Phase; churn: Phase } & Record<"failures" | "refusals" | "leaderChanges", number>
>;

/** The goal is a ratio to the peer's figure, or else the difference from it. */
type Figure = Readonly<{ name: string; of(result: Result): number; goal?: number; isDifference?: boolean }>;

const ofPhase = (phase: "idle" | "churn", goals: { memory: number; written: number }): Figure[] => [
  { name: `${phase}: requests a second`, of: (result) => result[phase].requestsPerSecond },
  { name: `${phase}: millicores`, of: (result) => result[phase].millicores, goal: 0.8 },
  {
    name: `${phase}: anonymous MiB`,
    of: (result) => result[phase].anonymousMiB,
    goal: goals.memory,
    isDifference: true,
  },
  { name: `${phase}: kB written a second`, of: (result) => result[phase].writtenKBPerSecond, goal: goals.written },
  { name: `${phase}: mean wait, ms`, of: (result) => result[phase].meanMs, goal: 1 },
];

export const figures: readonly Figure[] = [
  { name: "CPU seconds until the API server is ready", of: (result) => result.startCpuSeconds, goal: 2 },
  ...ofPhase("idle", { memory: 48, written: 0.6 }),
  ...ofPhase("churn", { memory: 64, written: 1 }),
  { name: "failed requests", of: (result) => result.failures },
];
