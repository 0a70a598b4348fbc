// Rules with one fix removed. The search must find the harm that each fix prevents.
import * as machine from "../../../src/origin/machine.js";
import type { Bounds } from "./model.js";
import { type Rules, realRules } from "./model-member.js";

export type Breach = Readonly<{ bounds: Bounds; rules: Rules; harm: string }>;

const joined = "two histories are joined";
const refused = "a member is refused for ever";

const breach = (harm: string, bounds: Bounds, rules: Partial<Rules>): Breach => ({
  harm,
  bounds,
  rules: { ...realRules, ...rules },
});
const everyStep = (step: Rules["step"]): Partial<Rules> => ({ step, afterApply: step });
const inAnyTerm: Rules["mayRecordAtStop"] = (state, at) => at.term === 1 || machine.mayRecordSnapshot(state, at);

/** A log that begins with a snapshot record of term 1 counts as one that may have dropped the first request. */
const withoutFirstTerm = everyStep((state, event) => {
  if (event.kind !== "applied" || state.record !== undefined) return machine.step(state, event);
  const log = { ...event.position.log, term: () => undefined };
  return machine.step(state, { ...event, position: { ...event.position, log } });
});

export const breaches: Readonly<Record<string, Breach>> = {
  "an initial member is empty until its first entries are in the log": breach(
    joined,
    { beginning: "restore", actions: ["wipe"] },
    {
      claimOf: (state, position, members) =>
        machine.statementOf(position.log.lastIndex === 0 ? { ...state, openedCommit: 0 } : state, position, members),
    },
  ),
  "the generation is derived only when it is needed": breach(
    refused,
    { beginning: "bootstrap", hasShortLog: true },
    { afterApply: (state) => ({ state, writes: [] }) },
  ),
  // Either of these two fixes prevents the refusal.
  "a stop before the first election records a snapshot": breach(
    refused,
    { beginning: "bootstrap", restarts: 2, ignoresMarkers: true },
    { ...withoutFirstTerm, mayRecordAtStop: inAnyTerm },
  ),
  "a small --snapshot-count records a snapshot before the first election": breach(
    "the marker of a recovery is false",
    { beginning: "bootstrap", recordsEachEntry: true, restarts: 1 },
    { mayRecordWhileRunning: inAnyTerm },
  ),
  "a directory that looks restored gets no generation": breach(refused, { beginning: "old stop" }, withoutFirstTerm),
  "the restore of an empty snapshot gets no generation": breach(
    refused,
    { beginning: "empty restore" },
    withoutFirstTerm,
  ),
  "a restored member derives its generation only when it serves": breach(
    refused,
    { beginning: "restore", hasShortLog: true, actions: ["restore"] },
    {
      ...everyStep((state, event) =>
        event.kind === "applied" && !machine.isVerified(state.record)
          ? { state, writes: [] }
          : machine.step(state, event),
      ),
    },
  ),
  "a restored member does not take a peer's generation": breach(
    joined,
    { beginning: "restore", hasRun: "two", hasShortLog: true, actions: ["restore", "restore"] },
    everyStep((state, event) => machine.step({ ...state, peerGeneration: undefined }, event)),
  ),
  "a stop between the first election and the first request records a snapshot": breach(
    refused,
    { beginning: "bootstrap", restarts: 1 },
    { mayRecordAtStop: (state, at) => machine.mayRecordSnapshot({ ...state, searchedIndex: 0 }, at) },
  ),
  "a migrating member states no origin": breach(
    joined,
    { beginning: "bootstrap", hasRun: "all", actions: ["restore with etcd's tool", "restore with etcd's tool"] },
    { claimOf: (state, ...rest) => machine.statementOf({ ...state, record: undefined }, ...rest) },
  ),
  "a member that has run without a generation is not recognized": breach(
    joined,
    { beginning: "old restore", hasRun: "all", actions: ["restore", "restore"] },
    {
      claimOf: (...given) => {
        const claim = machine.statementOf(...given);
        return claim.isFresh === true ? claim : { ...claim, isFresh: undefined };
      },
    },
  ),
  "a member believes each peer that says that it was removed": breach(
    "another cluster retires a member",
    { beginning: "migrated", hasRun: "all", actions: ["remove", "wipe", "wipe"] },
    { believesRemoval: () => true },
  ),
  "a start does not compare its settings with the member list": breach(
    "two members run under one ID",
    { beginning: "bootstrap", hasRun: "all", actions: ["copy"] },
    { isCopy: () => false },
  ),
  "the log gets a snapshot record before the generation is on disk": breach(
    refused,
    { beginning: "bootstrap", recordsEachEntry: true, restarts: 1 },
    { mayRecordWhileRunning: (state, at) => machine.mayRecordSnapshot({ ...state, pendingSaves: 0 }, at) },
  ),
};
