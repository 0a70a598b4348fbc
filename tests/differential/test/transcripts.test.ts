import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { omissions } from "../src/transcripts/coverage.js";
import { undecidedLines } from "../src/transcripts/layers/logs.js";
import { comparePhase, compareTotals } from "../src/transcripts/layers/metrics.js";
import { rowsOf, staleEntries, unlisted } from "../src/transcripts/listed.js";
import { rules } from "../src/transcripts/rules.js";

it("has a row in differences.md for each rule, and a rule for each row", () => {
  const rows = rowsOf(readFileSync(new URL("../../compat/differences.md", import.meta.url), "utf8"));
  expect(rows.toSorted()).toEqual([...new Set(rules.map(({ row }) => row))].sort());
});

it.each([
  ["grpc Election/Campaign (locks grpc 6): trailer grpc-message", "", "absent"],
  ["http1 KV/Range large (kv http1 9): chunks", "message", "other text"],
  ["http1 KV/Range medium (kv http1 6): header Content-Length", "absent", "present"],
  [
    "http1 GET /version (during a downgrade): messages",
    '{"etcdserver":"3.7.5","storage":"3.6.0"}',
    '{"etcdserver":"3.7.1","storage":"3.7.0"}',
  ],
  ['log "ready to serve client requests": level', "info", "absent"],
  ["metric etcd_mvcc_put_total (kv)", "5", "0"],
])("does not excuse %s", (name, etcd, quorate) => {
  expect(unlisted([{ name, etcd, quorate }])).toHaveLength(1);
});

it("reports a row whose difference is gone, and a row or a rule that lacks the other", () => {
  const among = [{ row: "a", name: /x/, outcomes: () => true }];
  const [different, same] = [
    { name: "x", etcd: "1", quorate: "2" },
    { name: "x", etcd: "1", quorate: "1" },
  ];
  expect(staleEntries([different], ["a"], among)).toEqual([]);
  expect(staleEntries([same], ["a"], among)).toEqual([expect.stringContaining("does not differ")]);
  expect(staleEntries([different], ["b"], among)).toEqual([
    'differences.md has no row "a"',
    'the row "b" has no difference',
  ]);
});

it("reports a line of etcd's start that has no decision", () => {
  const occasional = ["Failed to detect schema version", "failed to update storage version"];
  const log = ["bootstrapping raft", "a new line with 12 words", ...occasional, "starting an etcd server"]
    .map((msg) => `${JSON.stringify({ level: "info", caller: "embed/etcd.go:1", msg })}\n`)
    .join("");
  expect(undecidedLines(log)).toEqual(["a new line with N words"]);
  expect(unlisted([{ name: 'log "a new line with N words": decision', etcd: "none", quorate: "absent" }])).toHaveLength(
    1,
  );
});

it("reports an RPC that was not called", () => {
  const missing = omissions([{ name: "grpc KV/Put (kv grpc 1): frames", etcd: "HEADERS", quorate: "HEADERS" }]).join();
  expect(missing).toContain("http1 KV/Put");
  expect(missing).not.toContain("grpc KV/Put");
});

it("needs equal counts, bytes of the same magnitude, and movement in a timed series", () => {
  const differs = (name: string, etcd: number, quorate: number) => {
    const after = [new Map([[name, etcd]]), new Map([[name, quorate]])];
    return unlisted([...comparePhase("kv", [], after), ...compareTotals(after)], []).length > 0;
  };
  expect([5, 6].map((ours) => differs("etcd_mvcc_put_total", 5, ours))).toEqual([false, true]);
  expect([900, 1100, 0].map((ours) => differs("etcd_network_client_grpc_sent_bytes_total", 100, ours))).toEqual([
    false,
    true,
    true,
  ]);
  expect([1, 0].map((ours) => differs("etcd_disk_wal_fsync_duration_seconds_count", 50, ours))).toEqual([false, true]);
});
