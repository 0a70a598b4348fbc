import assert from "node:assert/strict";
import { it } from "node:test";
import { lightTable, lightText } from "../control-plane/light/report.ts";

const cost = (millicores, anonymousMiB) => ({ millicores, anonymousMiB });
const side = (leader, follower, idle, mebibytes) => ({
  loaded: { leader: cost(leader, mebibytes), follower: cost(follower, mebibytes), updatesPerSecond: 25 },
  idle: { leader: cost(idle, 60), follower: cost(idle, 60), updatesPerSecond: 0 },
});
const sides = { quorate: side(36, 24, 10, 90), peer: side(40, 24, 11, 28), floor: side(9, 6, 2, 16) };

it("shows each figure of the light load beside etcd, the floor and its goal", () => {
  const text = lightTable(sides);
  for (const part of [
    "| leader: millicores | 36.0 | 40.0 | 9.00 | 0.85 × etcd's, missed |",
    "| follower: millicores | 24.0 | 24.0 | 6.00 | 1 × etcd's, met |",
    "| leader: anonymous MiB | 90.0 | 28.0 | 16.0 | 75, missed |",
    "| leader without requests: millicores | 10.0 | 11.0 | 2.00 | 1 × etcd's, met |",
  ])
    assert.ok(text.includes(part), `${part}\n${text}`);
});

it("publishes the light load with its method and without its goals", () => {
  const machine = { processors: 2, processor: "CPU", commit: "abc" };
  const text = lightText({ ...sides, version: "1", peerVersion: "etcd 9", date: "2030-01-02", machine, seconds: 720 });
  assert.match(text, /measured from 540 to 720 s.*\| leader: millicores \| 36.0 \| 40.0 \| 9.00 \|\n/s);
});

it("judges no ratio of the light load without a peer", () => {
  assert.match(lightTable({ ...sides, peer: undefined }), /^\| leader: millicores \| 36.0 \| {2}\| 9.00 \| {2}\|$/m);
});
