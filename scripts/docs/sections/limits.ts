import { effectiveDefaults } from "../../../apps/server/dist/config/effective-defaults.js";
import { divideMemory } from "../../../apps/server/dist/config/memory-budget.js";
import { settings } from "../../../apps/server/dist/config/settings.js";
import { messageBytesMax, responseBoundsMax } from "../../../packages/core/dist/contract/core-options.js";
import { type Fault, publicErrors, txnMessagesMax } from "../../../packages/state-machine/dist/index.js";
import { defaultLimits } from "../../../packages/transport/dist/internal.js";
import { code, table } from "../markdown.ts";
import type { Repository } from "../repository.ts";

/** The limits that a client can reach, with the values that the code has for them. */
export function limitsTable(repository: Repository): string {
  const constant = constantsOf(repository);
  const core = (path: string, name: string): number => constant(`packages/core/src/${path}.ts`, name);
  const api = (path: string, name: string): number => constant(`packages/api/src/${path}.ts`, name);
  const overloaded = error("server/too-many-requests");
  return table(
    ["Limit", "Value", "When exceeded"],
    [
      [
        "Size of a write request (`--max-request-bytes`)",
        bytes(settings["max-request-bytes"].default),
        `${error("server/request-too-large")}, or ResourceExhausted for a much larger message`,
      ],
      [
        "Operations in a transaction (`--max-txn-ops`)",
        count(settings["max-txn-ops"].default),
        error("server/too-many-operations"),
      ],
      [
        "Operations in a transaction and all those nested in it (grows with `--max-txn-ops`; a comparison counts half)",
        count(txnMessagesMax(Number(settings["max-txn-ops"].default)) / 2),
        error("server/too-many-operations"),
      ],
      [
        "Database size (`--quota-backend-bytes`)",
        bytes(effectiveDefaults["quota-backend-bytes"]),
        `${error("server/no-space")} and the NOSPACE alarm`,
      ],
      ["Learners (`--max-learners`)", count(settings["max-learners"].default), error("server/too-many-learners")],
      [
        "Size of a response, as in etcd",
        bytes(messageBytesMax + 1),
        `${error("server/answer-too-large")} for a read; ${error("server/response-lost")} for a write`,
      ],
      [
        "Sorted result of a read, in memory (less under a small `--memory-limit`)",
        bytes(core("respond/response-memory", "sortPassesMax") * responseBoundsMax.sortBytes),
        "ResourceExhausted; set a limit, or request keys only or key order",
      ],
      ["Concurrent large sorts", count(core("respond/pacer", "costlyMax")), "Further ones wait"],
      [
        "Result that one sort holds under a limit of 256 MiB (less beside other sorts)",
        `${Math.floor(divideMemory(2 ** 28, { apiThreads: 0 }).sortBytes / 2 / 2 ** 20)} MiB`,
        "Up to two scans for each such part",
      ],
      [
        "Keys in a `LeaseTimeToLive` response (less under a small `--memory-limit`)",
        bytes(responseBoundsMax.leaseKeysBytes),
        "ResourceExhausted; ask without keys",
      ],
      [
        "Lease TTL in seconds",
        count(constant("packages/lease/src/lessor-options.ts", "maxTtlSeconds")),
        error("lease/ttl-too-large"),
      ],
      [
        "Password length in bytes",
        count(constant("packages/auth/src/passwords.ts", "passwordBytesMax")),
        error("auth/password-too-long"),
      ],
      ["Committed entries not yet applied", count(api("grpc/kv-service", "applyBacklogMax")), overloaded],
      ["Reads waiting for a read index", count(core("read/reads", "waitingMax")), overloaded],
      ["Concurrent password authentications", count(core("propose/logins", "loginsMax")), overloaded],
      [
        "Waiting Lock and Campaign calls",
        count(api("grpc/concurrency/concurrency-calls", "waitingMaxDefault")),
        "The call is refused",
      ],
      [
        "Unsent events of a watch stream",
        bytes(core("watch/watch-streams", "inFlightBytesMax")),
        "Backpressure: its watchers fall behind and catch up from history",
      ],
      [
        "Client connections (fewer under a low open-file limit)",
        count(defaultLimits.maxConnections),
        "The longest idle one is closed. If none is idle: Unavailable or HTTP 503, `too many connections`; a TLS connection is closed",
      ],
    ],
  );
}

/** What happens to the snapshots of slow or numerous clients. */
export function snapshotLimitsTable(repository: Repository): string {
  const constant = constantsOf(repository);
  const rule = (name: string): number => constant("packages/mvcc/src/owner/rules.ts", name);
  const seconds = (name: string): string => `${rule(name) / 1000} s`;
  const waiting = constant("packages/features/src/maintenance/snapshot-copies.ts", "waitingMax");
  return table(
    ["Condition", "Result"],
    [
      [
        `A compaction has waited ${seconds("spillAfterMs")} for a slow client, or the database has grown by half of the bound below`,
        `The rest of a snapshot or a unary response goes to a spill file, if [it fits](files.md#temporary-files) and fewer than ${rule("spillsMax")} others hold less than ${bytes(rule("spilledBytesMax"))}`,
      ],
      [
        `It has waited ${seconds("heldMsMin")} in all (for a snapshot, 1 s more per 10 MB), or the database has grown by 64 MiB or a quarter, whichever is more, or by half of the remaining quota`,
        "Without a spill file, a snapshot fails, a range or `RangeStream` ends with `required revision has been compacted`, and a watch stream with Unavailable",
      ],
      [
        `Copies have delayed a compaction by ${seconds("starvedMs")}, or by that growth`,
        `New snapshots wait for it, up to ${seconds("maintenancePriorityMsMax")}`,
      ],
      [
        "More snapshots than the [memory limit allows](thresholds.md#memory-shares), or `--format=sqlite`",
        `They go through temporary files, one at a time; at most ${waiting} wait`,
      ],
    ],
  );
}

/** Most limits are private constants of the module that enforces them: a number, or a product of numbers. */
function constantsOf(repository: Repository): (path: string, name: string) => number {
  return (path, name) => {
    const text = new RegExp(`\\b${name}(?: =|:) ([\\d_]+(?: \\* [\\d_]+)*)[;,]`).exec(repository.read(path))?.[1];
    if (text === undefined) throw new Error(`${path} has no number named ${name}; update ${import.meta.filename}`);
    return text.split(" * ").reduce((product, digits) => product * Number(digits.replaceAll("_", "")), 1);
  };
}

function error(fault: Fault["code"]): string {
  return code(publicErrors[fault].message);
}

function count(value: number): string {
  return String(value).replaceAll(/\B(?=(\d{3})+$)/g, ",");
}

function bytes(value: number): string {
  return value >= 2 ** 30 ? `${value / 2 ** 30} GiB` : `${value / 2 ** 20} MiB`;
}
