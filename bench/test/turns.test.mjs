import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { rows } from "../requests/rows.mjs";
import { inTurns, oneByOne, runInBursts } from "../turns.mjs";

const sides = [{ side: "a" }, { side: "b" }];
const bursts = { seconds: 0.5, settleMs: 0 };

describe("inTurns", () => {
  it("begins each turn with the side that was last, and pairs neighbours", async () => {
    const order = [];
    const samples = await inTurns(sides, 3, async ({ side }, turn) => {
      order.push(side);
      return `${side}${turn}`;
    });
    assert.equal(order.join(""), "abbaab");
    assert.deepEqual(samples, [
      ["a0", "a1", "a2"],
      ["b0", "b1", "b2"],
    ]);
  });
});

describe("runInBursts", () => {
  it("splits the seconds, and leaves out the bursts that warm a side up", async () => {
    const asked = [];
    const run = async ({ side, seconds, turn }) => {
      asked.push(seconds);
      return { side, turn };
    };
    const [a, b] = await runInBursts({ run, bursts: { ...bursts, warmLoads: 2 } }, sides, 1.6);
    assert.deepEqual(
      a.map(({ turn }) => turn),
      [6, 7, 8],
    );
    assert.deepEqual(
      b.map(({ side }) => side),
      ["b", "b", "b"],
    );
    assert.deepEqual(new Set(asked), new Set([1.6 / 3]));
  });

  it("has one burst at least, and does with one side", async () => {
    const samples = await runInBursts({ run: ({ seconds }) => seconds, bursts }, [sides[0]], 0.1);
    assert.deepEqual(samples, [[0.1]]);
  });

  it("can run each row of the benchmark that has a load", () => {
    const split = rows.filter(({ run }) => run !== undefined).map((row) => row.bursts);
    assert.ok(split.length > 30);
    assert.ok(split.every(({ seconds, settleMs }) => seconds > 0 && settleMs >= 0));
  });
});

describe("oneByOne", () => {
  it("ends at a failure and says on which side it was", async () => {
    const seen = [];
    const step = async ({ side }) => {
      seen.push(side);
      if (side === "a") throw new Error("5 requests were refused");
    };
    await assert.rejects(oneByOne(sides, step), { message: "a: 5 requests were refused" });
    assert.deepEqual(seen, ["a"]);
  });
});
