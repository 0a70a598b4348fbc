import { randomUUID } from "node:crypto";
import type { CommandContext } from "../../cli/command.js";
import { CommandFailure } from "../../command-failure.js";
import type { restoreSpec } from "../../commands/offline-commands.js";
import { ExitCode } from "../../exit-codes.js";
import { withFileFailures } from "../file-failure.js";
import { targetDirectoriesOf } from "../new-member.js";
import { readServiceSettings, type ServiceSettings, withDefaults } from "./environment-file.js";
import { findRunningPeers } from "./running-peers.js";
import { checkAbsolute, createServiceData } from "./service-data.js";

type Flags = typeof restoreSpec.flags;

/** @returns undefined without --environment-file. @throws CommandFailure */
export function serviceSettingsOf(context: CommandContext<Flags>): ServiceSettings | undefined {
  if (!context.isGiven("environment-file")) return undefined;
  return readServiceSettings(context.flags["environment-file"], context);
}

/**
 * Runs a restore with the identity and the directories of a service. If it has ETCD_JOIN, it becomes a cluster of one,
 * which the other members rejoin.
 * @param restore gets the flags that the settings stand for.
 * @throws CommandFailure
 */
export async function restoreService<T>(
  given: CommandContext<Flags>,
  settings: ServiceSettings,
  restore: (defaults: Readonly<Partial<Record<keyof Flags, string | undefined>>>) => Promise<T>,
): Promise<T> {
  const defaults = defaultsOf(given, settings);
  const { flags } = withDefaults(given, defaults);
  // A restore into another directory is a rehearsal, for which the cluster can keep running.
  if (isAlone(given, settings) && !given.isGiven("data-dir")) await refuseRunningPeers(given, settings);
  const service = { settings, files: flags["environment-file"], target: targetDirectoriesOf(flags) };
  const result = await createServiceData(service, given, () => restore(defaults));
  if (isAlone(given, settings)) {
    given.warn(
      `${flags.name} is now a cluster of one. Do not restore the other members: start them without data, and they rejoin it.`,
    );
  }
  return result;
}

const isAlone = (context: CommandContext<Flags>, settings: ServiceSettings): boolean =>
  settings.join !== undefined && !context.isGiven("initial-cluster");

function defaultsOf(context: CommandContext<Flags>, settings: ServiceSettings) {
  // The service's WAL directory does not belong to another data directory.
  const isElsewhere = context.isGiven("data-dir") && context.flags["data-dir"] !== settings["data-dir"];
  if (!context.isGiven("data-dir")) checkAbsolute(settings, "data-dir");
  if (!context.isGiven("wal-dir") && !isElsewhere) checkAbsolute(settings, "wal-dir");
  const own = {
    name: settings.name,
    "data-dir": settings["data-dir"],
    "wal-dir": isElsewhere ? undefined : settings["wal-dir"],
    "initial-advertise-peer-urls": settings["initial-advertise-peer-urls"],
  };
  const { name, "initial-advertise-peer-urls": urls } = withDefaults(context, own).flags;
  const itself = urls.replaceAll(/(?<=^|,)/g, () => `${name}=`);
  // A new token gives the cluster a new ID, so that no old member can mix with it, even one of an earlier restore.
  if (isAlone(context, settings)) return { ...own, "initial-cluster": itself, "initial-cluster-token": randomUUID() };
  return {
    ...own,
    "initial-cluster": settings["initial-cluster"] ?? itself,
    "initial-cluster-token": settings["initial-cluster-token"],
  };
}

async function refuseRunningPeers({ io }: CommandContext<Flags>, settings: ServiceSettings): Promise<void> {
  const [peer] = await withFileFailures(() => findRunningPeers(settings, io));
  if (peer === undefined) return;
  throw new CommandFailure(
    ExitCode.Error,
    `member ${peer.name} is running with data, so a restore would create a second cluster. To rejoin its cluster, start this member without data. To replace that cluster, first stop all members and move their data aside.`,
  );
}
