import { expect, it } from "vitest";
import { WriteBalance } from "../../src/propose/write-balance.js";
import { createFlow, type Flow } from "../../src/schedule/flows.js";

const flowsOf = (address: string, length: number) =>
  Array.from({ length }, (_, id) => createFlow({ id, address, certificateName: "", userAgent: "" }));

function build() {
  const balance = new WriteBalance(2);
  let nowMs = 0;
  /** Each flow writes once in every 10 ms. */
  const run = (ms: number, flows: readonly Flow[], { costMs = 1, remoteMs = 0 } = {}) => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 10)
      for (const flow of flows) balance.count(flow, costMs, remoteMs, nowMs);
    return balance.isEven;
  };
  return run;
}

it("is even only after a busy period, so that a flood begins with a narrow window", () => {
  const [run, flows] = [build(), flowsOf("a", 4)];
  expect([run(1000, flows, { costMs: 0.01 }), run(200, flows), run(100, flows)]).toEqual([false, false, true]);
});

it("expects a light connection back for three seconds", () => {
  const [run, flows] = [build(), flowsOf("a", 4)];
  expect(run(500, flows)).toBe(true);
  run(10, flowsOf("a", 1));
  expect([run(250, flows), run(2900, flows), run(250, flows)]).toEqual([false, false, true]);
});

it("compares clients whose connections are all alike", () => {
  expect(build()(500, [...flowsOf("a", 100), ...flowsOf("b", 1)])).toBe(false);
  expect(build()(500, [...flowsOf("a", 100), ...flowsOf("b", 50)])).toBe(true);
});

it("notices a light writer at another member", () => {
  expect([0.01, 2].map((remoteMs) => build()(500, flowsOf("a", 4), { remoteMs }))).toEqual([false, true]);
});
