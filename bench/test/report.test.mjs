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
      ["control-plane-three", "neighbors", "go-client", "failover", "pods"],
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
  machine: { processors: 2, processor: "CPU", memoryGb: 8, fileSystem: "xfs", commit, isCommitClean: true },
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
  const costs = (millicores) => ({ idle: { millicores } });
  const sample = (nodes, base) => ({
    nodes,
    seconds: 1,
    failed: 0,
    writes: { count: 1, p99Ms: base + 2 },
    members: [{ threads: { all: { cpuUs: base * 1000 } }, anonymousMiB: base + 1 }],
  });
  const capacity = (own, peer) => ({ ...about, results: { Quorate: [own], "etcd 9": [peer] } });
  const victim = (p99Ms) => ({ victim: { reads: { p99Ms: 1 }, writes: { p99Ms } } });
  const data = {
    plane: { ...about, peerVersion: "etcd 9", scenario: { nodes: 7 }, quorate: costs(110), peer: costs(120) },
    capacity: capacity([sample(1000, 210), sample(3000, 230)], [sample(1000, 220), sample(3000, 240)]),
    largest: capacity([sample(800, 1), sample(900, 250)], [sample(500, 1)]),
    restore: {
      ...about,
      rows: [
        {
          name: "Kubernetes objects",
          keys: 5,
          samples: [[{ totalSeconds: 6, restoreSeconds: 1 }], [{ totalSeconds: 5 }]],
        },
      ],
    },
    neighbors: { ...about, comparisons: [{ id: "puts", title: "writes", quorate: victim(160), peer: victim(170) }] },
    goClient: {
      ...about,
      rows: [puts("go-3-fresh-single", [100, 900, 200], 400), puts("go-3-fresh-many", [600], 450)],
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
        ...["210/220", "211/221", "212/222", "230/240", "232/242", "800/500", "6.00/5.00"],
        ...["110/120", "160/170", "200/400", "600/450", "130/140", "1.00/2.00", "4.00/3.00"],
      ],
    );
  });

  it("names the versions and the date of each run, equal ones once for each table, and the machine once", () => {
    const text = fillReadme(empty, { ...data, failover: { ...data.failover, peer: "etcd 8" } });
    assert.deepEqual(text.match(/(?<=Quorate 1\.2\.3\+aaaaaaa against ).*(?= on 2026-01-02)/g), [
      "etcd 9",
      "etcd 9",
      "etcd 8",
    ]);
    assert.match(text, /clients: 2 virtual CPUs \(CPU\), 8 GB of memory and xfs\.$/m);
  });

  it("says when a row has no result, or the README no place for the table", () => {
    assert.throws(() => fillReadme(empty, { ...data, goClient: about }), /lack the README's row "one Go client/);
    assert.throws(() => fillReadme("# Quorate", data), /no place for the table/);
  });
});
