import { type LogFields, silentLogger } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import { openLogOutputs } from "@quorate/telemetry/internal";
import { checkCertificates } from "../../serving/listen/check-certificates.js";
import type { Config } from "../../config/config.js";
import type { LogLine } from "../../config/log-line.js";
import { fatal, type StartFailure } from "../../failure/start-failure.js";
import { openTracing, type ProcessContext } from "../process/daemon.js";
import { checkBlockFile } from "../process/member-memory.js";
import { identifyDataDirectory } from "../start/data-directory.js";
import { checkJoin } from "./check-identity.js";
import { checkListeners } from "./check-listeners.js";
import { checkLogFiles, findOtherOwner } from "./check-paths.js";
import { type RehearsalServices, rehearseStart } from "./rehearse-start.js";

export type HostServices = RehearsalServices & Pick<ProcessContext, "journal">;

/**
 * Runs the checks of a start that follow those of the settings, as far as they change no file, take none of the
 * member's ports, and call no peer.
 * @returns the warnings, and the lines of each failure.
 */
export async function checkHost(config: Config, services: HostServices): Promise<readonly LogLine[]> {
  const lines: LogLine[] = [];
  const warn = (message: string, fields: LogFields = {}): void => void lines.push({ level: "warn", message, fields });
  const logger = { ...silentLogger, warn };
  if (config.bootstrap.forcesNewCluster)
    warn("--force-new-cluster is set, which removes all other members from the cluster");
  const owner = findOtherOwner(config);
  if (owner !== undefined) {
    const advice = `If the member runs as that user, repeat this command with sudo -u '#${owner}'`;
    warn(`permissions were checked for root, but user ${owner} owns ${config.dataDir}`, { advice });
  }
  const directory = identifyDataDirectory(config.dataDir);
  const tracing = await openTracing(config, logger);
  if (tracing !== undefined && !("kind" in tracing)) await tracing.shutdown();
  const results = [
    directory,
    tracing !== undefined && "kind" in tracing ? tracing : undefined,
    ...checkLogFiles(config),
    checkJournal(config, services.journal),
    ...(await checkListeners(config)),
    await checkBackup(config),
    checkBlockFile(config),
    directory.kind === "failure" ? undefined : await checkCertificates(config, { logger }),
  ];
  const steps = directory.kind === "failure" ? [] : await rehearseStart(config, services);
  try {
    // A member reads these files only when it has to join, which may be long after the change.
    if (steps.every(({ level }) => level === "warn")) checkJoin(config);
  } catch (error) {
    warn(`--join would fail if the member lost its data: ${messageOf(error)}`);
  }
  return [...lines, ...results.flatMap((result) => result?.lines ?? []), ...steps];
}

async function checkBackup({ backup, memory }: Config): Promise<StartFailure | undefined> {
  const opened = backup && (await import("../process/open-backup.js")).openBackup(backup, memory, []);
  return typeof opened === "string" ? fatal("invalid backup settings", { error: opened }) : undefined;
}

function checkJournal({ log }: Config, journal: ProcessContext["journal"]): StartFailure | undefined {
  try {
    if (log.outputs.includes("systemd/journal")) openLogOutputs(["systemd/journal"], undefined, { journal }).close();
    return undefined;
  } catch {
    return fatal("--log-outputs: can't find journal");
  }
}
