import { DataGenerator, valueBytesMax } from "@quorate/tests-data";
import type { Release } from "./programs.js";
import type { Action, StepKind } from "./steps/run-step.js";

export type Scenario = Readonly<{
  size: 1 | 3;
  /** The release that the cluster begins with. */
  release?: Release;
  /** Tokens are JWTs instead of simple tokens. */
  hasJwt?: boolean;
  keys: number;
  keyBytesMax?: number;
  valueBytesMax: number;
  /** The least number of random steps before, between and after the events. */
  gap: number;
  /** Weights of random steps that replace the usual ones. */
  weights?: Partial<Record<StepKind, number>>;
  /** Steps that every run has. Those in an inner list stay in order; the seed decides the rest of the order. */
  events: readonly (StepKind | readonly StepKind[])[];
}>;

const usualWeights: Partial<Record<StepKind, number>> = {
  put: 250,
  range: 190,
  "range stream": 30,
  paginate: 10,
  delete: 40,
  txn: 200,
  "guarded update": 60,
  compact: 12,
  hash: 10,
  grant: 15,
  revoke: 10,
  "inspect lease": 30,
  watch: 25,
  "cancel watch": 10,
  "manage auth": 10,
};

/** The actions that run on one member and on three. */
export const everyAction: readonly Action[] = [
  "kill -9",
  "cold caches",
  "small memory limit",
  "API threads",
  "defragmentation",
  "scrub",
  "new member",
  "own snapshot restored by quorateutl",
  "etcd's snapshot restored by quorateutl",
  "own snapshot restored by etcdutl",
  "backup restored",
];

const withAuth: readonly StepKind[] = ["enable auth", "kill -9", "disable auth"];
const bulk = (between: Action, end: StepKind): StepKind[] => [
  "bulk load",
  "bulk use",
  between,
  "bulk use",
  "bulk use",
  end,
];
const upgrade = (release: Release, size: 1 | 3): Scenario => ({
  size,
  release,
  keys: 80,
  valueBytesMax: 140_000,
  gap: size === 1 ? 50 : 30,
  events: [["thresholds", "enable auth", ...Array<StepKind>(size).fill("upgrade"), "kill -9", "scrub"]],
});

const auth: Scenario = {
  size: 1,
  keys: 25,
  valueBytesMax: 4200,
  gap: 300,
  weights: { "manage auth": 300, watch: 50 },
  events: [
    ["enable auth", "own snapshot restored by etcdutl", "disable auth", "enable auth", "backup restored", "new member"],
  ],
};

export const scenarios = {
  bulk: {
    size: 1,
    keys: 60,
    valueBytesMax: 20_000,
    gap: 4,
    events: [bulk("small memory limit", "bulk revocation"), bulk("kill -9", "bulk transaction")],
  },
  "bulk-cluster": { size: 3, keys: 60, valueBytesMax: 20_000, gap: 4, events: [bulk("new member", "bulk deletion")] },
  "upgrade-0.1.0": upgrade("0.1.0", 1),
  "upgrade-0.2.0": upgrade("0.2.0", 1),
  "upgrade-0.7.0-cluster": upgrade("0.7.0", 3),
  /** Long histories and long keys, across the revisions at which an encoding grows. */
  counters: {
    size: 1,
    keys: 300,
    keyBytesMax: 40_000,
    valueBytesMax: 20_000,
    gap: 40,
    events: [["version 16384", ...Array<StepKind>(7).fill("revision bump")]],
  },
  /** Large values, on one member. */
  single: {
    size: 1,
    keys: 60,
    valueBytesMax,
    gap: 70,
    events: [...everyAction, withAuth, "limits", "thresholds", "expire", "version 128", "revision bump"],
  },
  cluster: {
    size: 3,
    keys: 100,
    valueBytesMax: 300_000,
    gap: 30,
    events: [...everyAction, withAuth, "limits", "thresholds", "expire", "revision bump to 2^32"],
  },
  auth,
  jwt: { ...auth, hasJwt: true, gap: 120 },
  metrics: { size: 1, keys: 20, valueBytesMax: 4200, gap: 30, events: ["metrics"] },
  /** For measuring coverage and for planted faults. The member always exits in order, and so writes its coverage. */
  fast: {
    size: 1,
    keys: 120,
    valueBytesMax: 300_000,
    gap: 200,
    weights: { "manage auth": 30 },
    events: [
      ["thresholds", "cold caches"],
      ["enable auth", "disable auth"],
      "small memory limit",
      "defragmentation",
      "scrub",
      "version 128",
    ],
  },
  "fast-bulk": {
    size: 1,
    keys: 60,
    valueBytesMax: 20_000,
    gap: 4,
    events: [
      bulk("small memory limit", "bulk revocation"),
      bulk("cold caches", "bulk transaction"),
      "limits",
      "expire",
    ],
  },
} satisfies Record<string, Scenario>;

export type ScenarioName = keyof typeof scenarios;

/** A step's number seeds its requests, so a step stays the same when others are left out. */
export type PlannedStep = Readonly<{ number: number; kind: StepKind }>;

export function plan(name: ScenarioName, seed: number): PlannedStep[] {
  const { events, gap, weights }: Scenario = scenarios[name];
  const data = new DataGenerator(`${name}/${seed}/plan`);
  // Seed 1, which CI runs, has the shortest sequences.
  const length = gap * (1 + ((seed + 3) % 4));
  const urn = Object.entries({ ...usualWeights, ...weights }).flatMap(([kind, weight]) =>
    Array<StepKind>(weight).fill(kind as StepKind),
  );
  const randomSteps = () => Array.from({ length }, () => data.pick(urn));
  const shuffled = events.map((event) => ({ event, place: data.uint32() })).sort((a, b) => a.place - b.place);
  const middle = shuffled.flatMap(({ event }) => event).flatMap((event) => [event, ...randomSteps()]);
  const kinds: StepKind[] = ["grant all", ...randomSteps(), ...middle, "audit"];
  return kinds.map((kind, number) => ({ number, kind }));
}
