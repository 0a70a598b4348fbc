// Invariants of the handshake, over all pairs of states in a few histories.
import { expect, it } from "vitest";
import { decodeStatement, encodeStatement, type OriginStatement } from "../../src/origin/statement.js";
import { believesRemoval, type Call, type Callee, decideCall } from "../../src/origin/verdict.js";

type Beginning = Partial<OriginStatement> & Partial<Pick<Callee, "isRecovered" | "isFromEtcd">>;
const snapshot = { digest: "d", revision: 7 };
const beginnings: Record<string, Beginning> = {
  bootstrapped: { generation: "a" },
  "bootstrapped before generations": {},
  restored: { kind: "restored", snapshot, generation: "a" },
  forced: { generation: "a", isRecovered: true },
  migrated: { isFromEtcd: true },
  imported: { kind: "imported", isFromEtcd: true },
};

/** Each member at each step of a history. A step lists the members, one digit each. */
function statesOf({ isRecovered = false, isFromEtcd = false, ...origin }: Beginning, ...steps: string[]): Callee[] {
  return steps.flatMap((step, at) => {
    const [members, known] = [[...step], [...new Set(steps.slice(0, at + 1).join(""))]];
    const removed = known.filter((id) => !members.includes(id));
    const originStatement = { kind: "log", isFresh: false, started: members, unstarted: [], known, ...origin } as const;
    // A sole voter has the next addition in its log.
    const isSoleVoter = members.length === 1 && at === steps.length - 1;
    const state = { originStatement, members, added: members, removed, isSoleVoter, isRecovered, isFromEtcd };
    return members.map((id) => ({ id: BigInt(id), ...state }));
  });
}

/** The verdicts on all calls, of this release and of 0.4.0. */
function verdicts(callees: Callee[], callers: Callee[], changes: Partial<Call> = {}, hasOld = true): string[] {
  const all = callees.flatMap((own) =>
    callers
      .filter(({ id }) => id !== own.id)
      .flatMap(({ id: from, originStatement }) =>
        [originStatement, ...(hasOld ? [{ ...originStatement, known: undefined }] : [])].map((stated) =>
          decideCall(own, {
            from,
            to: own.id,
            isSameCluster: true,
            claim: decodeStatement(encodeStatement(stated)),
            ...changes,
          }),
        ),
      ),
  );
  return [...new Set(all)].sort();
}

const growth = ["1", "12", "123", "13", "134", "14", "145"];
const everyone = Object.values(beginnings).flatMap((beginning) => statesOf(beginning, ...growth));
const emptied = [{ generation: "b" }, { isFresh: true, started: [] }].flatMap((one) => statesOf(one, "1"));

it.each(Object.entries(beginnings))(
  "admits all current members of a %s cluster, however far one lags",
  (_, beginning) => {
    const states = statesOf(beginning, ...growth, "45", "5");
    for (const own of states.slice(0, -1)) {
      expect(
        verdicts(
          [own],
          states.filter(({ id }) => !own.removed.includes(`${id}`)),
        ),
      ).toEqual(["admit"]);
    }
    expect(verdicts(states.slice(-1), states)).toEqual(["refuse-ids"]);
  },
);

it("stops an emptied first member at any call of its cluster", () => {
  for (const changes of [{}, { to: 9n }, { claim: undefined }]) {
    expect(verdicts(emptied, everyone, changes)).toEqual(["stop-second-store"]);
  }
});

it("stops a first member that was rolled back to when it was alone", () => {
  for (const beginning of [beginnings.bootstrapped, beginnings.restored] as Beginning[]) {
    expect(verdicts(statesOf(beginning, "1"), statesOf(beginning, ...growth))).toEqual(["stop-second-store"]);
  }
});

it("is never stopped by another cluster, or by a member that has never run", () => {
  expect(verdicts([...emptied, ...everyone], everyone, { isSameCluster: false, to: 9n })).toEqual(["refuse-ids"]);
  expect(verdicts(emptied, statesOf({}, "123"), { isSameCluster: false })).toEqual(["refuse-ids"]);
  expect(verdicts(emptied, statesOf({ isFresh: true, started: [] }, "12"))).toEqual(["refuse-branch"]);
});

it("neither admits leftovers to a recovered cluster, nor lets them stop it", () => {
  const restores = [{ generation: "b" }, { isFresh: true }].map(
    (one) => ({ ...one, kind: "restored", snapshot }) as const,
  );
  for (const beginning of [
    ...restores,
    { generation: "a", isRecovered: true },
    { isRecovered: true, isFromEtcd: true },
  ]) {
    expect(verdicts(statesOf(beginning, "1"), everyone)).toEqual(["refuse-branch"]);
    expect(
      verdicts(
        statesOf(beginning, "178"),
        everyone.filter(({ id }) => id !== 1n),
        {},
        false,
      ),
    ).toEqual(["refuse-branch"]);
  }
});

it("admits no leftover while a forced member adds a second one, or waits for its start", () => {
  const forced = { ...beginnings.forced, started: ["1"] };
  const waiting = statesOf(forced, "17")[0] as Callee;
  const states = [waiting, { ...waiting, members: ["1"] }];
  expect(verdicts(states, everyone, {}, false)).toEqual(["refuse-branch"]);
  expect(verdicts(states, statesOf(forced, "17", "178"))).toEqual(["admit"]);
});

it("delays only members of other clusters while a forced member replays its log", () => {
  const replaying = statesOf({ ...beginnings.forced, unstarted: undefined }, "12").slice(0, 1);
  const [, member, stranger] = statesOf({ generation: "a" }, "123") as [Callee, Callee, Callee];
  expect([verdicts(replaying, [member]), verdicts(replaying, [stranger])]).toEqual([["admit"], ["refuse-for-now"]]);
});

it("recognizes a cluster that an earlier release has forced by its removals", () => {
  expect(verdicts(statesOf({}, "12", "1").slice(-1), statesOf({}, "123"))).toEqual(["refuse-branch", "refuse-ids"]);
});

it("keeps a new log from voting, whichever side calls", () => {
  const [fresh, running] = [statesOf({ isFresh: true, started: [] }, "123"), statesOf({ generation: "a" }, "123")];
  expect([verdicts(fresh, running), verdicts(running, fresh)]).toEqual([["stop-lost-log"], ["refuse-lost-log"]]);
});

it("tells only a member of its own cluster that it was removed", () => {
  const left = statesOf({ generation: "a" }, "123", "13").slice(-2);
  const second = (beginning: Beginning) => statesOf(beginning, "123").slice(1, 2);
  expect(verdicts(left, second({ generation: "a" }))).toEqual(["refuse-ids"]);
  expect(verdicts(left, second({ generation: "b" }))).toEqual(["refuse-data"]);
  expect(verdicts(left, second({ kind: "restored", snapshot, isFresh: true }))).toEqual(["refuse-data"]);
});

it.each<[string, string[] | undefined, boolean]>([
  ["a peer that it has seen run", ["2"], true],
  ["a peer that has never started in its cluster", ["3"], false],
  ["any peer before its own first start", ["1", "2", "3"], true],
  ["nobody during its replay", undefined, false],
])("learns of its removal from %s", (_, unstarted, isBelieved) => {
  expect(believesRemoval(1n, { kind: "log", unstarted }, 3n)).toBe(isBelieved);
});

it.each(Object.entries(beginnings))(
  "refuses a leftover that lists a member which a %s cluster has removed",
  (_, beginning) => {
    // The cluster was forced from member 1, perhaps by a release that left no marker, and has grown again.
    const forced = statesOf(beginning, "123", "1", "178").slice(-3, -2);
    expect(verdicts(forced, statesOf(beginning, "123", "1234").slice(-1))).toEqual(["refuse-branch"]);
  },
);
