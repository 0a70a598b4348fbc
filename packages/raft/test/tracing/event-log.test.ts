import { type LogFields, silentLogger } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { RaftEventLog } from "../../src/index.js";
import { buildConfState, bytes, id, SmallCluster, term } from "../support/small-cluster.js";

function buildLog() {
  const lines: LogFields[] = [];
  const time = { nowMs: 0 };
  const keep = (message: string, fields?: LogFields) => void lines.push({ message, ...fields });
  const logger = { ...silentLogger, info: keep, warn: keep };
  return { log: new RaftEventLog({ clock: { monotonicMs: () => time.nowMs }, logger }), lines, time };
}

describe("RaftEventLog", () => {
  it("says why a vote was refused", () => {
    const cluster = new SmallCluster(buildConfState({ voters: [id(1), id(2), id(3)] }), 3);
    cluster.step(1, { kind: "campaign" });
    cluster.cut(3);
    cluster.step(1, { kind: "propose", data: bytes("a") });
    cluster.join();
    cluster.step(3, { kind: "campaign" });
    const { log, lines } = buildLog();
    for (const event of cluster.member(2).events) log.write(event);
    const vote = { "raft.pre_vote": false };
    expect(lines.filter((line) => "raft.candidate" in line)).toEqual([
      { ...vote, message: "granted vote", "raft.term": 1, "raft.candidate": "1" },
      { ...vote, message: "refused vote", "raft.term": 2, "raft.candidate": "3", reason: "log-behind" },
    ]);
  });

  it("limits each kind of event by itself, and counts what it left out", () => {
    const { log, lines, time } = buildLog();
    for (let i = 0; i < 100; i++) log.write({ kind: "became-pre-candidate", term: term(1) });
    log.write({ kind: "quorum-lost", term: term(1) });
    expect(lines.length).toBe(17);
    expect(lines.at(-1)?.message).toBe("lost quorum, stepping down");
    time.nowMs = 10_000;
    log.write({ kind: "became-pre-candidate", term: term(1) });
    expect(lines.at(-1)).toMatchObject({ message: "started pre-vote campaign", suppressed: 84 });
    log.write({ kind: "became-pre-candidate", term: term(1) });
    expect(lines.length).toBe(19);
    expect(lines.at(-1)).not.toHaveProperty("suppressed");
  });
});
