import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, it } from "node:test";
import { cellsOf } from "../interfaces/report.ts";
import { interfacesText } from "../report/interfaces.ts";

const samples = [
  [30, 20, 90],
  [10, 10, 20],
];
const row = (kind, goal, more = {}) => ({ kind, id: kind, name: kind, goal, samples, ...more });

describe("the report of the interfaces", () => {
  it("gives a load the median ratio of its turns, and its floor", () => {
    const floor = { name: "bare", samples: [100, 300, 200] };
    assert.deepEqual(cellsOf(row("load", 3, { floor })), ["load", "30.0 / 10.0", "3.00", "3", "200, bare"]);
  });

  it("counts a command that takes longer as slower, and marks the missed goal", () => {
    assert.deepEqual(cellsOf(row("command", 0.5)), ["command", "30.0 / 10.0", "**0.33**", "0.5", ""]);
  });

  it("marks growth above its limit, and shows the smaller size first", () => {
    assert.deepEqual(cellsOf(row("scaling", 12)), ["scaling", "10.0 / 30.0", "3.00", "12"]);
    assert.equal(cellsOf(row("scaling", 2))[2], "**3.00**");
  });

  it("publishes the kinds of rows that were run, with their floors and without their goals", () => {
    const text = interfacesText({
      date: "2027-01-05",
      version: "1",
      machine: { commit: "abc", processors: 2, processor: "CPU" },
      settings: { keys: 200_000, largeKeys: 1_000_000, valueBytes: 300, turns: 3 },
      rows: [row("command", 1, { floor: { name: "a read", samples: [7] } }), row("load", 1)],
    });
    assert.match(text, /200,000 JSON values of 300 bytes.*\| load \|.*\| command \|/s);
    assert.ok(text.includes("| command | 30.0 / 10.0 | 0.33 | 7.00: a read |"), text);
    assert.doesNotMatch(text, /ratio of the times|goal|undefined|NaN/);
  });
});

it("pnpm bench interfaces refuses a row that does not exist", () => {
  const words = [join(import.meta.dirname, "../main.ts"), "interfaces", "--rows", "json,jsno"];
  const { status, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
  assert.equal(status, 2);
  assert.match(stderr, /no row starts with "jsno"/);
});
