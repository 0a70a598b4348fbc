// Fails when a refusal or a finding is added without a test that follows its advice.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { findingKinds } from "@quorate/core/condition";
import { expect, it } from "vitest";
import { dataRows, losses } from "./data-rows.js";
import { conversionRows, etcdJoinRows, fullConversionRow } from "./etcd-rows.js";
import { confinedRows, hostRows } from "./host-rows.js";
import { fullDiskRow, newMemberRows } from "./new-member-rows.js";
import { realRemedies } from "./real-remedies.js";
import { simulatedRemedies } from "./simulated-remedies.js";

const rows = [
  losses,
  dataRows,
  hostRows,
  confinedRows,
  newMemberRows,
  fullDiskRow,
  conversionRows,
  fullConversionRow,
  etcdJoinRows,
].flat();

/** Parts of the sentences that have no row, by the reason. */
const withoutRow: Readonly<Record<string, readonly string[]>> = {
  "identity.test.ts or real-remedies.ts follows it": ["when a quorum is reachable", "To join the cluster again"],
  "beginnings.test.ts follows it": ["If the new cluster is intended"],
  "deployment.test.ts follows it": ["If all members have lost their data", "Only one member is restored"],
  "peer-paths.test.ts follows it": ["Make the proxy of every member", "have the proxy forward TCP"],
  "it reports progress, or warns a member that goes on": [
    "Recovering from snapshot",
    "Converting etcd's",
    "Converted etcd's",
    "Initialize and start",
    "Remove --force-new-cluster from",
    "Delete them when",
    "The recommended permission",
    "Delete these directories",
    "Set --backup-url, unless",
  ],
  "the member waits and retries": [
    "Joining needs a quorum",
    "Check that --join lists",
    "That member is a learner",
    "This passes when",
    "This member stays a learner",
    "Start or remove the members",
    "its own --initial-advertise-peer-urls",
    "its DNS record",
    "Check that --listen-peer-urls",
    "reaches the peer URLs of the others",
    "Start the other members",
  ],
  "it ends a running member, not a start": ["Mount or move", "Check the latency of that disk"],
  "the check of the settings refuses first": ["Correct --initial-advertise-peer-urls", "Correct or replace"],
  "it needs a bug": ["report this log as a bug"],
  "it needs a later release, or a certain one of etcd": [
    "the release that wrote it",
    "the release that the other members run",
    "Upgrade all etcd members",
    "Complete the downgrade",
    "Copy the keys to the v3 API",
  ],
  "it needs a name server": ["SRV records", "Add the host name to DNS"],
};

const source = join(import.meta.dirname, "../../../../src");
const lines = globSync(
  ["{lifecycle/start,failure,lifecycle/join}/**/*.ts", "serving/listen/check-certificates.ts", "lifecycle/compose.ts"],
  { cwd: source },
)
  .flatMap((file) => readFileSync(join(source, file), "utf8").split("\n"))
  .filter((line) => !/^\s*(\/?\*|\/\/)/.test(line));

it("has a row for each piece of advice that a start gives", () => {
  // Errors and log messages begin in lower case, so a capitalized sentence is advice.
  const advice = lines.filter((line) => /(["'`]|\} |\. )[A-Z][a-z]+ [a-z"$-]/.test(line));
  const exceptions = Object.values(withoutRow).flat();
  const known = [...rows.flatMap(({ words }) => words), ...exceptions];
  expect(advice.filter((line) => !known.some((words) => line.includes(words)))).toEqual([]);
  expect(exceptions.filter((words) => !advice.some((line) => line.includes(words)))).toEqual([]);
});

it("has a row for each fault that has an explanation", () => {
  const codes = lines.flatMap((line) => /^ {2}"(\w+\/[\w-]+)": \(/.exec(line)?.[1] ?? []);
  // Their advice is that of another fault, or is listed above.
  expect(codes.filter((code) => !rows.some(({ error }) => error === code))).toEqual([
    "recover/second-store",
    "wal/newer-version",
    "wal/removed",
    "wal/lock-aborted",
    "wal/too-much-pending",
    "mvcc/newer-format",
    "mvcc/io",
    "mvcc/no-space",
    "mvcc/locked",
    "tls/file",
  ]);
});

it("has a test for each kind of finding", () => {
  expect(Object.keys({ ...realRemedies, ...simulatedRemedies }).sort()).toEqual(findingKinds.toSorted());
});
