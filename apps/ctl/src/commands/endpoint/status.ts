import { ClientError, rpcs } from "@quorate/client";
import { formatGoBytes } from "@quorate/common/internal";
import { StatusResponse } from "@quorate/proto";
import { errorText, isLoginFailure } from "../../connection/go-error.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../cli/command.js";
import type { Forms, PrintOptions } from "../../output/forms.js";
import { messageJson } from "../../output/json.js";
import type { OutputWriter } from "../../output/output-writer.js";
import { printHeaderFields } from "../../output/key-values.js";
import { clusterFlags, connectToSelectedEndpoints } from "./chosen-endpoints.js";

type EndpointStatus = { readonly endpoint: string; readonly status: StatusResponse };

export const endpointStatus = defineCommand({
  name: "status",
  short: "Prints out the status of endpoints specified in `--endpoints` flag",
  long: `When --write-out is set to simple, this command prints a line for each endpoint.
The items in it are endpoint, ID, version, storage version, db size, in use, percentage not in use, quota, is leader,
is learner, raft term, raft index, raft applied index, errors, downgrade target version, downgrade enabled.`,
  flags: clusterFlags,
  async run(context) {
    const session = await connectToSelectedEndpoints(context);
    const results: EndpointStatus[] = [];
    let isComplete = true;
    for (const endpoint of session.endpoints) {
      try {
        const status = await session.call(rpcs.status, {}, { endpoint, timeoutMs: context.timeoutMs });
        results.push({ endpoint, status });
      } catch (error) {
        if (!(error instanceof ClientError) || isLoginFailure(error)) throw error;
        context.warn(`Failed to get the status of endpoint ${endpoint} (${errorText(error)})`);
        isComplete = false;
      }
    }
    context.print(formsOf(results));
    return isComplete ? ExitCode.Success : ExitCode.Error;
  },
});

/** Returns a printer of the results for each --write-out format. */
function formsOf(results: readonly EndpointStatus[]): Forms {
  return {
    simple(page) {
      for (const one of results) page.line(rowOf(one).join(", "));
    },
    fields(page, options) {
      for (const one of results) printFields(page, one, options);
    },
    json: () => {
      if (results.length === 0) return null;
      return results.map(({ endpoint, status }) => ({
        Endpoint: endpoint,
        Status: messageJson(StatusResponse.name, status),
      }));
    },
    table: () => ({ header: columns, rows: results.map(rowOf) }),
  };
}

const columns = [
  "endpoint",
  "ID",
  "version",
  "storage version",
  "db size",
  "in use",
  "percentage not in use",
  "quota",
  "is leader",
  "is learner",
  "raft term",
  "raft index",
  "raft applied index",
  "errors",
  "downgrade target version",
  "downgrade enabled",
];

function rowOf({ endpoint, status }: EndpointStatus): string[] {
  const memberId = status.header?.memberId ?? 0n;
  const { dbSize, dbSizeInUse, downgradeInfo } = status;
  const usedPercent = dbSize === 0n ? 100n : (dbSizeInUse * 100n) / dbSize;
  return [
    endpoint,
    memberId.toString(16),
    status.version,
    status.storageVersion,
    formatGoBytes(dbSize),
    formatGoBytes(dbSizeInUse),
    `${100n - usedPercent}%`,
    formatGoBytes(status.dbSizeQuota),
    String(status.leader === memberId),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join(", "),
    downgradeInfo?.targetVersion ?? "",
    String(downgradeInfo?.enabled ?? false),
  ];
}

function printFields(page: OutputWriter, { endpoint, status }: EndpointStatus, options: PrintOptions): void {
  printHeaderFields(page, status.header, options);
  page
    .quotedField("Version", status.version)
    .quotedField("StorageVersion", status.storageVersion)
    .field("DBSize", status.dbSize)
    .field("DBSizeInUse", status.dbSizeInUse)
    .field("DBSizeQuota", status.dbSizeQuota)
    .field("Leader", options.isHex ? status.leader.toString(16) : status.leader)
    .field("IsLearner", status.isLearner)
    .field("RaftIndex", status.raftIndex)
    .field("RaftTerm", status.raftTerm)
    .field("RaftAppliedIndex", status.raftAppliedIndex)
    .field("Errors", `[${status.errors.join(" ")}]`)
    .quotedField("Endpoint", endpoint)
    .quotedField("DowngradeTargetVersion", status.downgradeInfo?.targetVersion ?? "")
    .field("DowngradeEnabled", status.downgradeInfo?.enabled ?? false)
    .line();
}
