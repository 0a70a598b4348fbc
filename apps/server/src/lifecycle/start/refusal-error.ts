import type { LogIndex, MemberId } from "@quorate/common";
import { IntegrityFile, repairWindowDays } from "@quorate/features/integrity";
import { loadMigration } from "@quorate/features/migration";
import { inspectDatabase } from "@quorate/mvcc";
import { readOutdatedLogMarker } from "../../member/outdated-log.js";
import { databaseBehindLog, RecoverError } from "../../member/recover-error.js";
import { causeOf, type Failure } from "./database-steps.js";
import { StartRefused } from "./host.js";
import type { InspectedLog, InspectPorts } from "./inspect.js";
import type { Step } from "./plan.js";

/** What the earlier steps have found. `path` is the database's, and `member` is the ID that a new member would take. */
type Findings = Readonly<{
  path: string;
  failure: Failure | undefined;
  log: InspectedLog | undefined;
  member?: MemberId | undefined;
}>;

/** The error that ends a start which the plan has refused. */
export function errorForRefusal(
  { rejection, reason }: Extract<Step, { kind: "refuse" }>,
  { path, failure, log, member }: Findings,
  ports: InspectPorts & Readonly<{ fatal(error: Error): void }>,
): unknown {
  const cause = failure?.error;
  switch (rejection) {
    case "failure":
      return cause ?? new Error(`the member does not start: ${reason}`);
    case "migration-stopped":
      return loadMigration(ports.files, ports); // It throws the reason.
    case "log-outdated": {
      const outdated = readOutdatedLogMarker(ports.files);
      const code = outdated?.isSecondStore === true ? "recover/second-store" : "recover/log-lost";
      return new RecoverError({ code, reason: outdated?.reason || reason });
    }
    case "database-without-log": {
      const applied = inspectDatabase(path).applied.index; // It throws for a file that is no usable database.
      return new RecoverError({ code: "recover/log-behind-database", applied, lastKept: 0 });
    }
    case "database-missing":
      return databaseBehindLog(path, { applied: 0, base: ((log?.firstKept ?? 1) - 1) as LogIndex });
    case "database-corrupt":
      return new RecoverError({ code: "recover/database-damaged", path, reason: causeOf(failure, ports) }, { cause });
    case "repeated-repairs":
      return new RecoverError({
        code: "recover/repeated-repairs",
        repairs: new IntegrityFile(ports.files, ports).recentRepairs,
        days: repairWindowDays,
        history: ports.files.path("integrity"),
        reason: causeOf(failure, ports),
      });
    default:
      return new StartRefused(rejection, reason, member);
  }
}
