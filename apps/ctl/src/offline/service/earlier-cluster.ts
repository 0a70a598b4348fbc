// After a total loss no peer can say that a cluster has existed. Its archive and its hosts' settings still can.
import { readFileSync, writeFileSync } from "node:fs";
import { messageOf } from "@quorate/common/internal";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import type { ProcessIo } from "../../process-io.js";
import type { ServiceSettings } from "./environment-file.js";

const archiveTimeoutMs = 60_000;
const lossAdvice =
  'If members have lost their data, start them without a bootstrap. If all have, first restore one with "backup restore" or "snapshot restore".';

const recordOf = (environmentFile: string): string => `${environmentFile}.bootstrapped`;

/** @param identity names the member and its cluster. @throws CommandFailure */
export function refuseSecondBootstrap(environmentFile: string, identity: string): void {
  const path = recordOf(environmentFile);
  try {
    if (readFileSync(path, "utf8").trim() !== identity) return;
  } catch {
    return;
  }
  throw new CommandFailure(
    ExitCode.Error,
    `${identity} has been bootstrapped before. ${lossAdvice} To found an empty cluster again, delete ${path}.`,
  );
}

/** The record is beside the settings, because they usually outlive the data's disk. @returns a warning if it fails. */
export function recordBootstrap(environmentFile: string, identity: string): string | undefined {
  try {
    writeFileSync(recordOf(environmentFile), `${identity}\n`, { flush: true });
    return undefined;
  } catch (error) {
    return `Warning: a second bootstrap will not be refused, because this one cannot be recorded: ${messageOf(error)}`;
  }
}

/** @throws CommandFailure if ETCD_BACKUP_URL has a backup, or cannot be read. */
export async function refuseExistingArchive(settings: ServiceSettings, io: ProcessIo): Promise<void> {
  const url = settings["backup-url"];
  if (url === undefined) return;
  const { archiveAt, listArchive } = await import("../backup/open-archive.js");
  const flags = {
    "key-file": "",
    timeline: "",
    "s3-addressing": settings["backup-s3-addressing"] ?? "auto",
    "s3-endpoint": settings["backup-s3-endpoint"] ?? "",
    "s3-region": settings["backup-s3-region"] ?? "",
  };
  const signal = AbortSignal.timeout(archiveTimeoutMs);
  const archive = archiveAt(url, { flags, io, isGiven: () => false }, { signal });
  const timelines = await listArchive(archive)
    .catch((error: unknown) => {
      const reason = `cannot tell whether ETCD_BACKUP_URL has the backup of an earlier cluster: ${messageOf(error)}`;
      throw new CommandFailure(ExitCode.Error, `${reason}. Correct that, or set the variable after the bootstrap.`);
    })
    .finally(() => archive.store.close?.());
  if (timelines.length === 0) return;
  throw new CommandFailure(
    ExitCode.Error,
    `${url} has the backup of a cluster that has already run. ${lossAdvice} A new cluster needs its own ETCD_BACKUP_URL.`,
  );
}
