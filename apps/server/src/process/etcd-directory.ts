import type { Logger } from "@quorate/common";
import { findEtcdFiles, memberPaths, readMigration } from "@quorate/datadir";
import type { Config } from "../config/config.js";
import { bootstrapFailed, type StartFailure, withAdvice } from "../failure/start-failure.js";
import { migrationSetting, type Refusal } from "./etcd-cluster.js";
import type { NotifyInit } from "./init-notice.js";

/**
 * Converts etcd's data directory if the settings allow it. Otherwise it refuses that directory, and
 * the directory of a migrating member, without changing either.
 * @returns undefined when the start can go on.
 */
export async function adoptEtcdDirectory(
  config: Config,
  ports: { logger: Logger; notifyInit?: NotifyInit | undefined },
): Promise<StartFailure | undefined> {
  const found = findEtcdFiles(config);
  const refusal =
    config.migrateFromEtcd && (found === "member" || found === "converting")
      ? await (await import("./convert-directory.js")).convertDirectory(config, ports)
      : refusalOf(found, config);
  return refusal && withAdvice(bootstrapFailed(refusal.error), refusal.advice);
}

function refusalOf(found: ReturnType<typeof findEtcdFiles>, config: Config): Refusal | undefined {
  const { dataDir, name } = config;
  const { database, log } = memberPaths(dataDir, config.walDir);
  switch (found) {
    case "member":
      return {
        error: `${dataDir} is the data directory of an etcd member, and --migrate-from-etcd is not set`,
        advice: `To convert it in place and stay in its cluster, start with ${migrationSetting}. To convert a copy while the whole cluster is stopped, run "quorateutl import ${dataDir} --data-dir NEW".`,
      };
    case "converting":
      return {
        error: `the conversion of ${dataDir} from etcd was interrupted, and --migrate-from-etcd is not set`,
        advice: `Start member ${name} with ${migrationSetting} to complete it.`,
      };
    case "database":
      return {
        error: `${database} is not a database of Quorate but of etcd, and there is no log for it in ${log}`,
        advice: `To convert an etcd member in place, start with its --wal-dir and ${migrationSetting}. If the file is a snapshot, move it out of ${dataDir} and give it to "quorateutl snapshot restore".`,
      };
    case "none":
      return undefined;
    default: {
      const record = config.migrateFromEtcd ? undefined : readMigration(database);
      if (record === undefined || record.isFinished === true) return undefined;
      return {
        error: `member ${name} is migrating from etcd, and --migrate-from-etcd is not set`,
        advice: `Start it with ${migrationSetting}. The setting can be removed after "quoratectl migration finish".`,
      };
    }
  }
}
