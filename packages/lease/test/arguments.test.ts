import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { createLeases, LeaseExpiry, Lessor } from "../src/index.js";
import { buildPrimary, entry, grant, leaseId } from "./build.js";
import { ScriptedLeader } from "./scripted-leader.js";

/** Has the wrong type for every parameter. */
const bad = null as never;
const id = leaseId(1);
const lease = { id: leaseId(2), ttlSeconds: 1, grantedAt: entry(1) };
const work = { expired: [], checkpoints: [], term: 1 as never, appliedIndex: entry(1) };

const rejection = (name: string) =>
  expect.objectContaining({ code: "argument/invalid", message: expect.stringContaining(`${name} must be`) });

const takeId = [
  ...(["has", "isStale", "revoke", "attach", "detach", "keysOf", "renew", "timeToLive"] as const),
  ...(["durableTtlSeconds", "isOverdue", "checkpoint", "settleCheckpoints"] as const),
];
const takeTime = [
  "msUntilExpiry",
  "promote",
  "suspend",
  "resume",
  "hasWork",
  "tick",
  "takeWork",
  "checkpointAll",
] as const;

it.each(takeId)("Lessor.%s refuses an ID that is not a bigint", (method) => {
  expect(() => buildPrimary()[method](bad, bad)).toThrow(rejection("a lease ID"));
});

it.each(takeTime)("Lessor.%s refuses a time that is not a number", (method) => {
  expect(() => new Lessor()[method](bad, bad)).toThrow(rejection("nowMs"));
});

it.each<[string, (lessor: Lessor) => unknown]>([
  ["options.retryMs", () => new Lessor({ retryMs: bad })],
  ["entry.term", (lessor) => lessor.validWork({ ...work, term: bad }, work.term)],
  ["entry.appliedIndex", (lessor) => lessor.validWork({ ...work, appliedIndex: bad }, work.term)],
  ["logTerm", (lessor) => lessor.validWork(work, bad)],
  ["a lease ID", (lessor) => lessor.grant({ ...lease, id: bad }, 0)],
  ["ttlSeconds", (lessor) => lessor.grant({ ...lease, ttlSeconds: bad }, 0)],
  ["grantedAt", (lessor) => lessor.grant({ ...lease, grantedAt: bad }, 0)],
  ["nowMs", (lessor) => lessor.grant(lease, bad)],
  ["keys", (lessor) => lessor.attach(id, bad)],
  ["a key", (lessor) => lessor.detach(id, [bad])],
  ["nowMs", (lessor) => lessor.renew(id, bad)],
  ["nowMs", (lessor) => lessor.timeToLive(id, bad)],
  ["nowMs", (lessor) => lessor.isOverdue(id, bad)],
  ["a lease ID", (lessor) => lessor.msUntilExpiry(0, bad)],
  ["a lease ID", (lessor) => lessor.restore([{ ...lease, remainingTtlSeconds: undefined, id: bad }])],
  ["ttlSeconds", (lessor) => lessor.restore([{ ...lease, remainingTtlSeconds: undefined, ttlSeconds: bad }])],
  ["extendMs", (lessor) => lessor.promote(0, bad)],
  ["gapMaxMs", (lessor) => lessor.limitGaps(bad)],
  ["remainingTtlSeconds", (lessor) => lessor.checkpoint(id, bad)],
])("Lessor names %s when it is invalid, and changes nothing (%#)", (name, call) => {
  const lessor = buildPrimary();
  const record = grant(lessor, 1);
  expect(() => call(lessor)).toThrow(rejection(name));
  expect(lessor.records()).toEqual([record]);
});

const clock = new SimulatedClock();
const buildExpiry = (options: object, ports: object = { clock }) =>
  new LeaseExpiry(new Lessor(), { electionTimeoutMs: 1, ...options }, ports as never);

it.each<[string, (expiry: LeaseExpiry) => unknown]>([
  ["options.electionTimeoutMs", () => buildExpiry({ electionTimeoutMs: bad })],
  ["options.requestTimeoutMs", () => buildExpiry({ requestTimeoutMs: bad })],
  ["ports.clock", () => buildExpiry({}, {})],
  ["ports.log.applied", () => buildExpiry({})],
  ["term", (expiry) => expiry.lead(bad)],
  ["isStalled", (expiry) => expiry.stallChanged({ isStalled: bad })],
  ["a lease ID", (expiry) => expiry.renew(bad, () => {})],
  ["done", (expiry) => expiry.renew(id, bad)],
  ["done", (expiry) => expiry.whenReadable(bad)],
])("LeaseExpiry names %s when it is invalid, also on a follower (%#)", (name, call) => {
  const { expiry } = new ScriptedLeader();
  expiry.follow();
  expect(() => call(expiry)).toThrow(rejection(name));
});

const restore = (saved: unknown) => createLeases({ saved: JSON.stringify(saved) }, { clock });

it.each<[string, () => unknown]>([
  ['"onend"', () => createLeases({ onend() {} } as never)],
  ["options.onEnd", () => createLeases({ onEnd: bad })],
  ["options.saved", () => createLeases({ saved: bad })],
  ["the content of options.saved", () => restore({})],
  ["a saved ID", () => restore([null])],
  ...[1, "01", "1x", "x1"].map((id): [string, () => unknown] => ["a saved ID", () => restore([{ id }])]),
  ["the keys of a saved lease", () => restore([{ id: "1" }])],
  ["ttlSeconds", () => restore([{ id: "1", keys: [] }])],
  ["key", () => restore([{ id: "1", ttlSeconds: 1, keys: [1] }])],
  ['"ttl"', () => restore([]).grant({ ttl: 1 } as never)],
  ["key", () => restore([]).leaseOf(bad)],
])("createLeases names %s when it is invalid (%#)", (name, call) => {
  expect(call).toThrow(rejection(name));
});
