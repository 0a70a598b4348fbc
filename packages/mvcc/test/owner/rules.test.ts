import { expect, it } from "vitest";
import {
  type Decision,
  decide,
  findEvicted,
  growthBytesMax,
  type LockState,
  type UseDescriptor,
} from "../../src/owner/rules.js";

const mebibyte = 2 ** 20;
const bytes = 80 * mebibyte;
const copyFor = (purpose: "peer" | "backup" | "client"): UseDescriptor => ({ kind: "copy", purpose, bytes });
const holdable: UseDescriptor[] = [
  { kind: "reader", revision: 4, purpose: "client" },
  { kind: "reader", revision: 5 },
  { kind: "scrub" },
  copyFor("peer"),
  copyFor("backup"),
  copyFor("client"),
  { ...copyFor("client"), isWritten: true },
  { kind: "stream", purpose: "client" },
  { kind: "live", purpose: "peer", bytes },
  { kind: "spill", purpose: "client", bytes },
  { kind: "compaction-rewrite", bytes },
  { kind: "rewrite", bytes },
];
const maintenance: UseDescriptor[] = [
  { kind: "compaction", revision: 5 },
  { kind: "defragmentation" },
  { kind: "conversion" },
];
// The request for a rewrite is that of its defragmentation.
const requests = [...holdable.filter((use) => !use.isWritten && use.kind !== "rewrite"), ...maintenance].map((use) => ({
  ...use,
}));
const queued = (use: UseDescriptor, ms = 0) => ({ use, isBlocked: true, delay: { ms, growth: 0 } });
const queues = [
  [],
  [queued(copyFor("client"))],
  [queued(copyFor("peer"))],
  [queued({ kind: "defragmentation" })],
  [queued({ kind: "compaction" }, 60_000)],
];
const holderSets = Array.from({ length: 2 ** holdable.length }, (_, bits) =>
  holdable.filter((_, at) => bits & (1 << at)),
).filter((holders) => process.env.QUORATE_TESTS !== "quick" || holders.length <= 3);

type Case = LockState<UseDescriptor> &
  Decision<UseDescriptor> & { request: UseDescriptor; starts: boolean; freeBytes: number };
const among = (kinds: string) => {
  const set = new Set(kinds.split(" "));
  return (use: UseDescriptor): boolean => set.has(use.kind) && use.isWritten !== true;
};
const needsRows = among("copy stream live rewrite");
const opensFile = among("copy stream live scrub");
const changesRows = among("compaction conversion compaction-rewrite");
const replacesFile = among("defragmentation compaction-rewrite");
const writesFile = among("copy spill");
const isMaintenance = among("compaction conversion defragmentation");
const isOptional = among("compaction-rewrite spill");

/** Each returns true for a violation. */
const violations: Record<string, (one: Case) => boolean> = {
  "rows change under a copy": (c) => c.starts && changesRows(c.request) && c.holders.some(needsRows),
  "a compaction overtakes a reader": (c) =>
    c.starts && c.request.kind === "compaction" && c.holders.some(({ revision }) => revision === 4),
  "an open file is replaced": (c) => c.starts && replacesFile(c.request) && c.holders.some(opensFile),
  "a compaction's rewrite does not yield": (c) =>
    c.starts &&
    (opensFile(c.request) || replacesFile(c.request)) &&
    c.holders.some(({ kind }) => kind === "compaction-rewrite"),
  "a reader does not start": (c) => c.request.kind === "reader" && !c.starts,
  "a current reader is in the way": (c) => c.others.some(({ revision }) => revision === 5),
  "a peer waits for anyone but a peer": (c) =>
    c.request.purpose === "peer" && c.action === "wait" && c.others.some(({ purpose }) => purpose !== "peer"),
  "a peer is cancelled": (c) => c.action === "cancel" && c.others.some(({ purpose }) => purpose === "peer"),
  "anyone but a peer cancels needed work": (c) =>
    c.action === "cancel" && c.request.purpose !== "peer" && !c.others.every(isOptional),
  "a peer lacks space that a client has": (c) =>
    c.action === "refuse" &&
    c.request.kind === "copy" &&
    c.request.purpose === "peer" &&
    c.freeBytes >= 26 * mebibyte &&
    c.holders.some((use) => use.purpose === "client" && use.bytes !== undefined),
  "space is promised twice": (c) =>
    c.starts &&
    writesFile(c.request) &&
    c.freeBytes < bytes * (1 + c.holders.filter(writesFile).length) + 16 * mebibyte,
  "maintenance is refused": (c) => isMaintenance(c.request) && c.action === "refuse",
  "maintenance waits for a request, which could close a cycle": (c) =>
    isMaintenance(c.request) && c.others.some((use) => !c.holders.includes(use)),
  "optional work waits": (c) => isOptional(c.request) && c.action === "wait",
  "a client's copy passes a starved compaction": (c) =>
    c.starts && opensFile(c.request) && c.request.purpose === "client" && c.queue.some(({ delay }) => delay.ms > 0),
  "it waits for nobody, or for itself": (c) =>
    c.action === "wait" && (c.others.length === 0 || c.others.includes(c.request)),
  "it does not start alone": (c) => !c.starts && c.holders.length + c.queue.length === 1 && c.freeBytes > 5 * bytes,
};

it.each([1, 50, 110, 400, 10_000])("keeps the invariants for all holders and requests with %i MiB free", (free) => {
  const [freeBytes, actions, checks] = [free * mebibyte, new Set<string>(), Object.entries(violations)];
  for (const request of requests) {
    for (const ahead of queues) {
      const queue = [...ahead, queued(request)];
      for (const holders of holderSets) {
        const { action, others, reason } = decide(request, { holders, queue, freeBytes });
        const one = { request, holders, queue, freeBytes, action, others, reason, starts: action === "start" };
        for (const [name, isViolated] of checks) if (isViolated(one)) expect.fail(`${name}: ${JSON.stringify(one)}`);
        actions.add(action);
      }
    }
  }
  expect([...actions].sort()).toEqual(["cancel", "refuse", "start", "wait"]);
});

it.each([1, 2, 3])("runs at most %i copies and scrubs, of which a peer waits only for peers", (threadsMax) => {
  const limited = new Set<string>();
  for (const request of requests) {
    for (const holders of holderSets) {
      const situation = { holders, queue: [queued(request)], freeBytes: undefined };
      const [usual, decision] = [decide(request, situation), decide(request, { ...situation, threadsMax })];
      const isFull = opensFile(request) && holders.filter(opensFile).length >= threadsMax;
      if (!isFull) expect(decision).toEqual(usual);
      else if (usual.action === "start") limited.add(decision.action);
      const one = { request, ...situation, freeBytes: Infinity, ...decision, starts: decision.action === "start" };
      const broken = Object.keys(violations).filter((name) => violations[name]?.(one));
      if (broken.length > 0 || (isFull && one.starts)) expect.fail(`${broken}: ${JSON.stringify(one)}`);
    }
  }
  expect([...limited].sort()).toEqual(["cancel", "wait"]);
});

it("keeps a freed thread for a waiting peer, and does not count a live file that has been checked", () => {
  const [scrub, peer]: [UseDescriptor, UseDescriptor] = [{ kind: "scrub" }, copyFor("peer")];
  const situation = { holders: [], queue: [queued(scrub), queued(peer)], freeBytes: undefined, threadsMax: 1 };
  expect([scrub, peer].map((request) => decide(request, situation).action)).toEqual(["wait", "start"]);
  const holders: UseDescriptor[] = [{ kind: "live", purpose: "peer", isVerified: true }];
  expect(decide(peer, { ...situation, holders }).action).toBe("start");
});

it("limits the number and the size of spill files", () => {
  const spill = (size: number): UseDescriptor => ({ kind: "spill", bytes: size });
  const beside = (holders: UseDescriptor[]) => decide(spill(1), { holders, queue: [], freeBytes: undefined }).action;
  const cases = [Array(255).fill(spill(1)), Array(256).fill(spill(1)), [spill(2 ** 31)]];
  expect(cases.map(beside)).toEqual(["start", "refuse", "refuse"]);
});

it("ends a transfer of the live file while the delayed checkpoint still fits, but not while nothing is written", () => {
  const live: UseDescriptor = { kind: "live", purpose: "peer", bytes };
  expect(findEvicted([live], 200 * mebibyte, 2 * bytes)).toBeUndefined();
  expect(findEvicted([live], 170 * mebibyte, 2 * bytes)).toBe(live);
  expect(findEvicted([live], 5 * mebibyte, bytes)).toBeUndefined();
});

it("allows less growth near the quota", () => {
  const allowed = [10, 1000, 1900, 3000].map((used) => growthBytesMax(used * mebibyte, 2000 * mebibyte) / mebibyte);
  expect(allowed).toEqual([64, 250, 50, 1]);
});
