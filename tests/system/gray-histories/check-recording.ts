import assert from "node:assert/strict";
import { checkHistory } from "@quorate/testkit";
import type { KeyState, Operation } from "@quorate/testkit/internal";

type State = Omit<KeyState, "lease">;
type Request = Readonly<{
  key: string;
  /** Absent for a get. */
  value?: string;
  beganAt: number;
  endedAt: number;
  outcome: Operation["outcome"]["kind"];
  revision: number;
  keys?: State[];
}>;

/** What recorder.go prints. `histories` has the events of each member. */
export type Recording = Readonly<{ requests: Request[]; histories: State[][]; redirects: number }>;

/** An acknowledged write is in the history once, a refused one never, and any other at most once. */
export function checkRecording({ requests, histories: [history = [], ...others] }: Recording): void {
  for (const other of others) assert.deepEqual(other, history, "the members' histories differ");
  const applied = Map.groupBy(history, ({ value }) => value);
  const allowed = { done: [1], refused: [0], unknown: [0, 1] };
  for (const { value, outcome } of requests) {
    if (value === undefined) continue;
    const revisions = applied.get(value)?.map(({ modRevision }) => modRevision) ?? [];
    assert.ok(allowed[outcome].includes(revisions.length), `${value} is ${outcome}, and has revisions [${revisions}]`);
  }
  const revisions = history.map(({ key, value, modRevision }) => ({
    revision: modRevision,
    events: [{ kind: "put", key, value, lease: 0n } as const],
  }));
  assert.deepEqual(checkHistory({ operations: requests.map(operationOf), revisions }), []);
}

function operationOf({ key, value, beganAt, endedAt, outcome, revision, keys = [] }: Request): Operation {
  const found = { kind: "range", keys: keys.map((state) => ({ ...state, lease: 0n })) } as const;
  const result = value === undefined ? found : ({ kind: "put" } as const);
  return {
    id: beganAt,
    beganAt,
    request: value === undefined ? { kind: "range", key } : { kind: "put", key, value, lease: 0n },
    outcome: outcome === "done" ? { kind: outcome, endedAt, revision, result } : { kind: outcome },
  };
}
