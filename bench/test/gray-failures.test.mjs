import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../gray-failures/draw-plan.ts";
import { isTimingGoal, medianOf, missesOf, witnessMissesOf } from "../gray-failures/goals.ts";
import { compareSeed } from "../gray-failures/random.ts";

const fine = { down_s: 0, failed: 0, failed_reads: 0, put_ms: 9, get_ms: 5, watch_lag_s: 0, lost_leases: 0 };

describe("the goals of gray-failures", () => {
  it("judges only the clients that have a goal", () => {
    const bad = { ...fine, down_s: 1.6, failed: 1, failed_reads: 1 };
    const result = { elections: 4, wrong: 0, balanced: bad, victim: bad, others: { ...fine, failed: 1 }, library: bad };
    const expected = ["elections", "balanced: downtime", "others: failed requests", "library: failed reads"];
    assert.deepEqual(missesOf("leader-isolated", result), expected);
  });

  it("counts only downtime, watch lag and latency as timing goals", () => {
    const bad = Object.fromEntries(Object.keys(fine).map((figure) => [figure, 1000]));
    const misses = missesOf("quiet", { elections: 1, wrong: 1, diagnosis: "cut", others: bad, library: bad });
    const timing = ["downtime", "watch lag", "put latency"];
    assert.deepEqual(
      misses.filter(isTimingGoal),
      ["others", "library"].flatMap((kind) => timing.map((goal) => `${kind}: ${goal}`)),
    );
    assert.equal(misses.length, 13);
  });

  it("tells a lost lease at a starved member from failed requests, because only those are published", () => {
    const misses = (seen) => missesOf("follower-starved", { elections: 0, wrong: 0, victim: { ...fine, ...seen } });
    assert.deepEqual(misses({ failed: 1 }), ["victim: failures"]);
    assert.deepEqual(misses({ lost_leases: 1 }), ["victim: lost leases"]);
  });

  it("compares the downtime beside a starved member with the peer's", () => {
    const run = (down_s) => ({ elections: 1, wrong: 0, balanced: { ...fine, down_s } });
    const misses = (scenario, downs) => downs.map((down) => missesOf(scenario, run(down), run(2.2)).join());
    assert.deepEqual(misses("follower-starved", [2.7, 2.8]), ["", "balanced: downtime"]);
    assert.deepEqual(misses("leader-starved", [2.2, 2.3]), ["", "balanced: downtime"]);
  });

  it("allows a put to wait for one pause only if the quorum needs the starved member", () => {
    const misses = (scenario, put_ms) => missesOf(scenario, { elections: 0, wrong: 0, balanced: { ...fine, put_ms } });
    assert.deepEqual(misses("survivor-starved", 160), []);
    assert.deepEqual(misses("survivor-starved", 560), ["balanced: put latency"]);
    assert.deepEqual(misses("leader-starved", 160), ["balanced: put latency"]);
  });

  it("misses a goal if any run names the wrong fault", () => {
    const run = (diagnosis) => ({ elections: 1, wrong: 0, diagnosis });
    const right = run("cut other-victim");
    assert.deepEqual(missesOf("one-link-cut", medianOf([right, right])), []);
    assert.equal(missesOf("one-link-cut", medianOf([right, run(""), right])).length, 1);
  });

  it("with a witness, judges the member that has served better, unless the victim cannot be that one", () => {
    const result = (victim, others) => ({
      elections: 1,
      wrong: 0,
      victim: { ...fine, down_s: victim },
      others: { ...fine, down_s: others },
    });
    assert.deepEqual(witnessMissesOf("one-link-cut", result(3, 10)), []);
    assert.deepEqual(witnessMissesOf("one-link-cut", result(10, 3.1)), ["survivor: downtime"]);
    assert.deepEqual(witnessMissesOf("leader-killed", result(3, 10)), ["others: downtime"]);
    const failing = { ...result(0, 0), elections: 0, balanced: { ...fine, failed: 1 } };
    for (const scenario of ["witness-lost", "rolling-restart"])
      assert.deepEqual(witnessMissesOf(scenario, failing), ["balanced: failed requests"]);
  });

  it("takes medians, but keeps a wrong result of any run", () => {
    const run = (down_s, wrong) => ({ elections: 1, wrong, balanced: { ...fine, down_s } });
    assert.deepEqual(medianOf([run(10, 1), run(0, 0), run(2, 0)]), run(2, 1));
  });
});

describe("the random mode of gray-failures", () => {
  const seed = 3;
  const { clients } = drawPlan(seed, 3);
  const balanced = clients.findIndex(({ endpoints, route }) => endpoints.length === 3 && route === "direct");
  /** `suffers` says whether the client at `at` loses its watch in a run. */
  const compare = async (at, suffers) => {
    const { pairs, harms } = await compareSeed(seed, 3, async (name) => ({
      wrong: 0,
      clients: clients.map((_, index) => ({ errors: {}, ...(index === at && suffers(name) && { watchLostBy: "x" }) })),
    }));
    return [pairs.length, harms.length];
  };

  it("reports a harm only if three pairs show it", async () => {
    assert.deepEqual(await compare(balanced, () => true), [1, 0]);
    assert.deepEqual(await compare(balanced, (name) => /quorate-[12]/.test(name)), [3, 0]);
    assert.deepEqual(await compare(balanced, (name) => /quorate/.test(name)), [3, 1]);
  });

  it("reports at once a message that etcd would not have sent", async () => {
    const harmsOf = async (isAffected, experience) => {
      const at = clients.findIndex((kind) => kind.route !== "grpc-proxy" && isAffected(kind));
      assert.notEqual(at, -1);
      const all = clients.map((_, index) => ({ errors: {}, ...(index === at && experience) }));
      const { harms } = await compareSeed(seed, 3, async () => ({ wrong: 0, leader: 0, clients: all }));
      return harms.map((harm) => harm.split("} got: ")[1]);
    };
    const isGo = ({ library }) => library === "go";
    const refused = { errors: { "503 Service Unavailable there is no connection available": 1 } };
    const notified = { gotProgress: true };
    assert.deepEqual(await harmsOf((kind) => isGo(kind) && !kind.wantsProgress, notified), ["progress notification"]);
    assert.deepEqual(await harmsOf((kind) => kind.wantsProgress, notified), []);
    assert.deepEqual(await harmsOf((kind) => !isGo(kind), refused), ["there is no connection available"]);
    assert.deepEqual(await harmsOf(isGo, refused), []);
    assert.deepEqual(await harmsOf(isGo, { errors: { "quorate: busy": 1 } }), ["quorate: busy"]);
  });

  it("draws every library, route and kind of fault within thirty seeds", () => {
    const plans = Array.from({ length: 30 }, (_, at) => drawPlan(1 + at, 3));
    const count = (values) => new Set(values).size;
    const all = plans.flatMap((plan) => plan.clients);
    const faults = plans.flatMap(({ links, members }) => [...links, ...members]).flatMap(Object.keys);
    assert.equal(count(all.map(({ library, route }) => `${library} ${route}`)), 14);
    assert.equal(count(faults), 10);
  });
});
