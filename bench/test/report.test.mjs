import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { witnessGoals } from "../gray-failures/goals.ts";
import { makeDowntimeChart } from "../report/downtime-chart.ts";
import { grayFailuresText } from "../report/gray-failures.ts";
import { fillReadme } from "../report/readme.ts";
import { publishedRequests } from "../report/requests.ts";
import { makeReport, readResult } from "../report/main.mjs";
import { publishedWitnessFaults } from "../report/witness.ts";
import { rows } from "../requests/rows.mjs";

describe("the report", () => {
  for (const [path, text] of Object.entries(makeReport())) {
    it(`of bench/results is what ${path} says`, () => {
      assert.equal(readFileSync(new URL(`../../${path}`, import.meta.url), "utf8"), text);
    });
  }

  it("has no table that mixes builds or processors", () => {
    for (const names of [
      ["pods", "pods-random"],
      ["control-plane-three", "go-client", "failover", "pods"],
    ]) {
      const origins = names
        .map(readResult)
        .map(({ version, machine }) => `${version}+${machine.commit}, ${machine.processor}`);
      assert.equal(new Set(origins).size, 1, `${names}: ${origins.join("; ")}`);
    }
  });

  it("publishes only requests and faults that the benchmarks have", () => {
    for (const id of publishedRequests)
      assert.ok(
        rows.some((row) => row.id === id),
        id,
      );
    for (const id of publishedWitnessFaults) assert.ok(id in witnessGoals, id);
  });
});

const run = (date, commit, ...measured) => ({
  date,
  machine: { processors: 2, processor: "CPU", commit, isCommitClean: true },
  settings: { valueBytes: 256 },
  rows: measured,
});

describe("the section on faults", () => {
  it("gives the longest lag of a plain watch, because a scenario may have none at the faulty member", () => {
    const row = (scenario, side, lag) => ({ scenario, side, median: { balanced: { plain_watch_lag_s: lag } } });
    const measured = [
      row("follower-isolated", "quorate", 0),
      row("follower-isolated", "peer", 21),
      row("leader-isolated", "quorate", 19),
      row("leader-isolated", "peer", 0),
    ];
    const text = grayFailuresText({ ...run("2026-01-02", "aaaaaaa", ...measured), shape: [] });
    assert.match(text, /longest lag was 19\/21 s/);
  });
});

describe("the chart of downtime", () => {
  const side = (name, seconds) => ({ scenario: "one-link-cut", side: name, median: { balanced: { down_s: seconds } } });
  const barsOf = (...measured) => {
    const chart = makeDowntimeChart({ ...run("2026-01-02", "aaaaaaa", ...measured), peer: "etcd 9", shape: [] });
    return [...chart.matchAll(/<rect x.* width="(\d+)".*\n<text.*>(.*)</g)].map((match) => match.slice(1).join(" "));
  };

  it("draws the stores that were measured, on one scale", () => {
    assert.deepEqual(barsOf(side("quorate", 2), side("peer", 8)), ["95 Quorate: 2.0 s", "380 etcd 9: 8.0 s"]);
    assert.deepEqual(barsOf(side("quorate", 2)), ["380 Quorate: 2.0 s"]);
  });
});

describe("fillReadme", () => {
  const empty = "<!-- performance: made by pnpm bench:report -->\n<!-- performance: end -->";

  const about = { ...run("2026-01-02", "aaaaaaa"), version: "1.2.3", peer: "etcd 9" };
  const puts = (id, own, peer) => ({ id, quorate: own.map((value) => ({ value })), peer: [{ value: peer }] });
  const costs = (base) => ({ idle: { millicores: base, anonymousMiB: base + 2 }, churn: { millicores: base + 1 } });
  const data = {
    plane: { ...about, peerVersion: "etcd 9", scenario: { nodes: 7 }, quorate: costs(110), peer: costs(120) },
    goClient: {
      ...about,
      rows: [
        puts("go-3-fresh-single", [150], 350),
        puts("go-3-fresh-many", [600], 450),
        puts("go-3-warm-single", [100, 900, 200], 400),
        puts("go-3-warm-many", [700], 500),
      ],
    },
    failover: { ...about, rows: [{ members: 3, peerTls: true, quorateMs: [130], peerMs: [140] }] },
    pods: [
      { ...about, shape: { pods: 9 }, figures: { quorate: { restartSeconds: 1 }, peer: { restartSeconds: 2 } } },
      { ...about, figures: { quorate: { compactSeconds: 4 }, peer: { compactSeconds: 3 } } },
    ],
  };

  it("shows the medians of both sides, also where the peer is ahead", () => {
    const cells = [...fillReadme(empty, data).matchAll(/\| ([\d.]+) \| ([\d.]+) \|$/gm)];
    assert.deepEqual(
      cells.map(([, own, peer]) => `${own}/${peer}`),
      [
        "110/120",
        "111/121",
        "112/122",
        "150/350",
        "200/400",
        "600/450",
        "700/500",
        "130/140",
        "1.00/2.00",
        "4.00/3.00",
      ],
    );
  });

  it("names the versions and the date of each run, and equal ones once", () => {
    const text = fillReadme(empty, { ...data, failover: { ...data.failover, peer: "etcd 8" } });
    assert.deepEqual(text.match(/(?<=Quorate 1\.2\.3\+aaaaaaa against ).*(?= on 2026-01-02)/g), ["etcd 9", "etcd 8"]);
  });

  it("says when a row has no result, or the README no place for the table", () => {
    assert.throws(() => fillReadme(empty, { ...data, goClient: about }), /lack the README's row "one Go client/);
    assert.throws(() => fillReadme("# Quorate", data), /no place for the table/);
  });
});
