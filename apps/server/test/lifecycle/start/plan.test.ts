import { describe, expect, it } from "vitest";
import {
  afterRemoval,
  type PeerVerdict,
  type CompletedStep,
  type DirectoryState,
  type LogContents,
  nextStep,
  type Outcome,
  type StartSettings,
  type Step,
} from "../../../src/lifecycle/start/plan.js";
import { stepsMax } from "../../../src/lifecycle/start/run.js";

function combinations<T>(choices: { readonly [Key in keyof T]: readonly T[Key][] }): T[] {
  return Object.entries<readonly unknown[]>(choices).reduce<object[]>(
    (partials, [key, values]) => partials.flatMap((partial) => values.map((value) => ({ ...partial, [key]: value }))),
    [{}],
  ) as T[];
}

const either = [false, true];
const allSettings = combinations<StartSettings>({
  migratesFromEtcd: either,
  join: ["unset", "itself", "others"],
  clusterState: ["new", "existing"],
  forcesNewCluster: either,
  repairsAutomatically: either,
  canReachPeers: either,
});
const allFindings = combinations<DirectoryState>({
  etcd: ["none", "member", "converting", "database"],
  migration: ["none", "running", "stopped"],
  log: ["none", "present", "outdated", "half-moved"],
  database: ["none", "unused", "present", "corrupt"],
  isRestored: either,
  hasReceivedCopy: either,
  corruptionMarker: ["none", "suspect", "restart-alone", "restart", "request"],
  isAtRepairLimit: either,
}).filter(({ isRestored, etcd, database }) => !isRestored || (etcd === "none" && database === "present"));
const allLogs = combinations<LogContents>({ entries: ["none", "all", "recent"], hasPeers: either });

/** How a step can end, and what it changes in the directory. */
type Effect = Readonly<{
  outcome: Outcome;
  changes?: Partial<DirectoryState> | undefined;
  log?: LogContents;
  answer?: PeerVerdict;
}>;

const done = (changes?: Partial<DirectoryState>): Effect => ({ outcome: "done", changes });

/** The first effect is the usual one. A successful opening ends the start, and is not among them. */
function effectsOf(step: Step): readonly Effect[] {
  switch (step.kind) {
    case "convert":
      return [done({ etcd: "none", migration: "running", log: "present", database: "present" }), done()];
    case "ask":
      return [
        ...(["no", "yes", "unknown"] as const).map((response) => ({ ...done(), answer: response })),
        { outcome: "log-lost" },
      ];
    case "enter":
    case "lock":
    case "resume":
    case "bootstrap":
      return [done()];
    case "join":
    case "replace":
      return [
        done({ log: "none", database: "none", hasReceivedCopy: false, corruptionMarker: "none", migration: "none" }),
      ];
    case "install":
      return [
        done({ hasReceivedCopy: false, database: "present", corruptionMarker: "none" }),
        done({ hasReceivedCopy: false }),
        { outcome: "log-lost" },
        { outcome: "database-corrupt" },
      ];
    case "check":
      return [done(), { outcome: "records-corrupt" }, { outcome: "database-corrupt" }];
    case "read-log":
      return [...allLogs.map((log) => ({ ...done(), log })), { outcome: "log-lost" }];
    case "rebuild":
      return [done({ database: "none" }), done({ database: "none", isAtRepairLimit: true })];
    case "repair":
      return [
        done({ database: "none", hasReceivedCopy: true }),
        ...(step.givesUp ? [{ outcome: "no-source" } as const] : []),
      ];
    case "open":
    case "force":
      return (["log-lost", "database-behind", "database-corrupt"] as const).flatMap((outcome) => [
        { outcome, changes: { corruptionMarker: "none" } },
        ...(outcome === "log-lost"
          ? []
          : [{ outcome, changes: { corruptionMarker: "suspect", database: "present" } } as const]),
      ]);
    case "refuse":
      return [];
  }
}

type Point = Readonly<{ settings: StartSettings; found: DirectoryState; past: readonly CompletedStep[]; step: Step }>;

const isOneOf = ({ kind }: Step, ...kinds: readonly Step["kind"][]): boolean => kinds.includes(kind);
const opens = (step: Step): boolean => isOneOf(step, "open", "force");
const creates = (step: Step): boolean => isOneOf(step, "bootstrap", "enter", "join", "replace");
const responseOf = (past: readonly CompletedStep[]) => past.find(({ step }) => step.kind === "ask")?.verdict;
const renews = ({ step, outcome }: CompletedStep): boolean => outcome === "done" && isOneOf(step, "rebuild", "repair");
const logOf = (past: readonly CompletedStep[]) => past.findLast(({ log }) => log !== undefined)?.log;

/** The attempts after the last one that satisfies `isBoundary`, or all of them. */
function since(
  past: readonly CompletedStep[],
  isBoundary: (attempt: CompletedStep) => boolean,
): readonly CompletedStep[] {
  return past.slice(past.findLastIndex(isBoundary) + 1);
}

const invariants: Readonly<Record<string, (point: Point) => boolean>> = {
  "always ends": ({ past }) => past.length < stepsMax,
  "never deletes the only copy": ({ settings, found, past, step }) => {
    if (step.kind === "rebuild") return logOf(past)?.entries === "all";
    // These two set the old files aside only after another member has answered.
    if (step.kind === "repair") return settings.canReachPeers && logOf(past)?.hasPeers === true;
    if (step.kind === "replace") return settings.join === "others";
    return !creates(step) || (found.log === "none" && (found.database === "none" || found.database === "unused"));
  },
  "never votes without its log": ({ found, past, step }) => {
    if (!opens(step)) return true;
    if (since(past, (attempt) => creates(attempt.step)).some(({ outcome }) => outcome === "log-lost")) return false;
    if (past.some((attempt) => isOneOf(attempt.step, "join", "replace"))) return true;
    // The settings and a restore give the same ID each time, so only the peers know whether it has had another log.
    const mayBeUsed = responseOf(past) === undefined || responseOf(past) === "yes";
    if (past.some((attempt) => creates(attempt.step))) return !mayBeUsed;
    if (found.log === "outdated") return step.kind === "force" || responseOf(past) === "no";
    return found.log === "present" && (step.kind === "force" || !found.isRestored || !mayBeUsed);
  },
  "takes a listed ID only with --initial-cluster-state=existing": ({ settings, step }) => {
    return !isOneOf(step, "bootstrap", "enter") || (step.kind === "enter") === (settings.clusterState === "existing");
  },
  "opens a member to which it has given an ID": ({ past, step }) =>
    opens(step) || past.length === 0 || !creates((past.at(-1) as CompletedStep).step),
  "keeps its ID while its log is intact": ({ found, past, step }) =>
    step.kind !== "replace" ||
    found.log !== "present" ||
    responseOf(past) === "yes" ||
    past.at(-1)?.outcome === "log-lost",
  "never bootstraps with --join": ({ settings, step }) =>
    !isOneOf(step, "bootstrap", "enter") || settings.join === "unset",
  "asks no peer when it forces a cluster": ({ settings, step }) =>
    !settings.forcesNewCluster || !isOneOf(step, "join", "replace", "repair", "open"),
  "forces a cluster only on request": ({ settings, step }) => step.kind !== "force" || settings.forcesNewCluster,
  "changes nothing without the lock, and nothing of etcd's": ({ found, past, step }) =>
    isOneOf(step, "convert", "refuse") ||
    (found.etcd === "none" && (step.kind === "lock" || past.some((attempt) => attempt.step.kind === "lock"))),
  "never opens a database with a corrupt structure": ({ found, past, step }) => {
    if (!opens(step)) return true;
    const own = since(past, (attempt) => renews(attempt) || creates(attempt.step));
    const wasCorrupt = own.some(({ step, outcome }) => outcome === "database-corrupt" && step.kind !== "install");
    return found.database === "none" || (found.database !== "corrupt" && !wasCorrupt);
  },
  "repairs at most once": ({ past, step }) => !isOneOf(step, "rebuild", "repair") || !past.some(renews),
  "waits for a peer without end only if its own database is unusable": ({ found, past, step }) =>
    step.kind !== "repair" ||
    step.givesUp ||
    found.database === "none" ||
    found.database === "corrupt" ||
    past.some(({ outcome }) => outcome === "database-corrupt" || outcome === "database-behind"),
  "names a failure only if there was one": ({ past, step }) =>
    step.kind !== "refuse" || step.rejection !== "failure" || past.some(({ outcome }) => outcome !== "done"),
};

/** @returns the steps and refusals that were reached. @throws the first invariant that is broken. */
function checkPlan(plan: typeof nextStep): ReadonlySet<string> {
  const rules = Object.entries(invariants);
  const [reached, converted] = [new Set<string>(), new Set<string>()];
  const explore = (settings: StartSettings, found: DirectoryState, past: readonly CompletedStep[]): void => {
    const point = { settings, found, past, step: plan(settings, found, past) };
    const { step } = point;
    for (const [name, holds] of rules) if (!holds(point)) throw new Error(`${name}: ${JSON.stringify(point)}`);
    reached.add(step.kind === "refuse" ? step.rejection : step.kind);
    for (const { outcome, changes, log, answer: response } of effectsOf(step)) {
      const next = changes === undefined ? found : { ...found, ...changes };
      // Most conversions lead to the same few directories.
      const key = step.kind === "convert" && next.etcd === "none" ? JSON.stringify([settings, next]) : undefined;
      if (key !== undefined && converted.has(key)) continue;
      if (key !== undefined) converted.add(key);
      explore(settings, next, [...past, { step, outcome, log, verdict: response }]);
    }
  };
  for (const settings of allSettings) {
    for (const found of allFindings) {
      if (settings.clusterState === "new" || found.log === "none") explore(settings, found, []);
    }
  }
  return reached;
}

it("keeps its invariants for all settings, findings and outcomes of steps", () => {
  expect(checkPlan(nextStep).size).toBe(15 + 16); // Every step and every refusal.
});

const takingForNo =
  (wrong: PeerVerdict, log: DirectoryState["log"]): typeof nextStep =>
  (settings, directory, attempts) =>
    nextStep(
      settings,
      directory,
      attempts.map((one) => (one.verdict === wrong && directory.log === log ? { ...one, verdict: "no" } : one)),
    );

it.each<[string, typeof nextStep]>([
  ["bootstraps an ID that has run", takingForNo("yes", "none")],
  ["resumes a restored ID that has run", takingForNo("yes", "present")],
  ["takes unknown for no", takingForNo("unknown", "outdated")],
  [
    "does not ask after a restore",
    (settings, directory, attempts) => nextStep(settings, { ...directory, isRestored: false }, attempts),
  ],
])("breaks an invariant if it %s", (_, plan) => {
  expect(() => checkPlan(plan)).toThrow("never votes without its log");
});

it("retires a removed member only if it certainly has no successor", () => {
  expect((["yes", "no", "unknown"] as const).map(afterRemoval)).toEqual(["replace", "retire", "fail"]);
});

type Row = Readonly<{
  settings?: Partial<StartSettings>;
  found?: Partial<DirectoryState>;
  log?: Partial<LogContents>;
  answer?: PeerVerdict;
  /** The first step of each of these kinds ends so. All others succeed. */
  fails?: Partial<Record<Step["kind"], Outcome>>;
}>;

/** The steps of a member of three with a short log, after "lock" and without "resume". */
function stepsOf(row: Row): string {
  const usual = { migratesFromEtcd: false, forcesNewCluster: false, repairsAutomatically: true, canReachPeers: true };
  const settings: StartSettings = { ...usual, clusterState: "new", join: "unset", ...row.settings };
  const intact = {
    etcd: "none",
    migration: "none",
    log: "present",
    database: "present",
    corruptionMarker: "none",
  } as const;
  let found: DirectoryState = {
    ...intact,
    isRestored: false,
    hasReceivedCopy: false,
    isAtRepairLimit: false,
    ...row.found,
  };
  const log: LogContents = { entries: "recent", hasPeers: true, ...row.log };
  const past: CompletedStep[] = [];
  const names: string[] = [];
  for (;;) {
    const step = nextStep(settings, found, past);
    if (!isOneOf(step, "lock", "resume")) names.push(step.kind === "refuse" ? `refuse ${step.rejection}` : step.kind);
    const isFirst = past.every((attempt) => attempt.step.kind !== step.kind);
    const outcome = (isFirst && row.fails?.[step.kind]) || "done";
    if (step.kind === "refuse" || (opens(step) && outcome === "done")) return names.join(", ");
    if (outcome === "done") found = { ...found, ...effectsOf(step)[0]?.changes };
    past.push({ step, outcome, log, verdict: row.answer });
  }
}

const joins = { settings: { join: "others" } } as const;
const empty = { log: "none", database: "none" } as const;

describe("a member", () => {
  it.each<[string, Row, string]>([
    ["is healthy", {}, "open"],
    ["is new", { found: empty }, "ask, bootstrap, open"],
    ["was added", { found: empty, settings: { clusterState: "existing" }, answer: "no" }, "ask, enter, open"],
    ["was emptied", { found: empty, answer: "yes" }, "ask, refuse already-bootstrapped"],
    ["was restored", { found: { isRestored: true } }, "ask, open"],
    ["was restored again", { found: { isRestored: true }, answer: "yes" }, "ask, refuse restored-again"],
    [
      "was restored again, and has --join",
      { ...joins, found: { isRestored: true }, answer: "yes" },
      "ask, replace, open",
    ],
    ["was rolled back before all others were", { found: { log: "outdated" }, answer: "no" }, "ask, open"],
    ["has lost its database", { found: { database: "none" } }, "read-log, repair, install, open"],
    [
      "has lost its database, and has a whole log",
      { found: { database: "none" }, log: { entries: "all" } },
      "read-log, open",
    ],
    ["has lost its log", { found: { log: "none" } }, "refuse database-without-log"],
    ["has a corrupt log, and --join", { ...joins, fails: { open: "log-lost" } }, "open, replace, open"],
    ["was found to have voted with another log", { found: { log: "outdated" } }, "ask, refuse log-outdated"],
    [
      "was asked to repair itself, and has a whole log",
      { found: { corruptionMarker: "request" }, log: { entries: "all" } },
      "read-log, repair, install, open",
    ],
    [
      "cannot open a fresh copy either",
      { found: { corruptionMarker: "restart" }, fails: { open: "database-corrupt" } },
      "read-log, repair, install, open, refuse failure",
    ],
    [
      "has the same corrupt record as all others",
      { found: { corruptionMarker: "restart" }, fails: { repair: "no-source", check: "records-corrupt" } },
      "read-log, repair, check, open",
    ],
    [
      "needs a fourth repair",
      { found: { corruptionMarker: "restart", isAtRepairLimit: true } },
      "read-log, refuse repeated-repairs",
    ],
    // `tests/sim/test/{starts,joins}.test.ts` and `processes.test.ts` show what the steps of the following rows do.
    ["has --join and an unmounted volume", { ...joins, found: empty }, "join, open"],
    [
      "has its volume back after it has replaced itself",
      { ...joins, found: { log: "outdated" } },
      "ask, replace, open",
    ],
    ["has lost its log while the cluster has a learner", { ...joins, found: { log: "none" } }, "replace, open"],
    ["replaces the only member with --max-data-format=1", { ...joins, found: empty }, "join, open"],
    [
      "is the sole voter, has an unstarted learner and a corrupt record",
      { found: { corruptionMarker: "suspect" }, fails: { check: "records-corrupt", repair: "no-source" } },
      "check, read-log, repair, open",
    ],
    [
      "is alone, and has a corrupt record that was overwritten",
      { found: { corruptionMarker: "suspect" }, log: { hasPeers: false }, fails: { check: "records-corrupt" } },
      "check, read-log, open",
    ],
    [
      "got SIGTERM instead of restarting for a repair",
      { found: { corruptionMarker: "restart" } },
      "read-log, repair, install, open",
    ],
    [
      "has found corruption on a full disk, and left an empty note",
      { found: { corruptionMarker: "suspect" }, fails: { check: "records-corrupt" } },
      "check, read-log, repair, install, open",
    ],
    ["has a corrupt byte 18 or 47", { found: { database: "corrupt" } }, "read-log, repair, install, open"],
    [
      "has a corrupt byte 18 or 47, and is alone",
      { found: { database: "corrupt" }, log: { hasPeers: false } },
      "read-log, refuse database-corrupt",
    ],
  ])("that %s", (_, row, steps) => expect(stepsOf(row)).toBe(steps));
});
