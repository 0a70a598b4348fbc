import { findEtcdFiles } from "@quorate/datadir";
import type { Config } from "../../config/config.js";
import type { EarlyThreads } from "./early-threads.js";

/**
 * Starts the WAL thread and the store thread ahead of their use. The options must be those that their packages pass,
 * or these threads are wasted; `test/lifecycle/process/start-cost.test.ts` checks that.
 */
export async function startMemberThreads(config: Config, early: Pick<EarlyThreads, "start">): Promise<void> {
  // The conversion of etcd's files needs the memory first.
  if (config.migrateFromEtcd && ["member", "converting"].includes(findEtcdFiles(config))) return;
  const young = (megabytes: number) => ({ resourceLimits: { maxYoungGenerationSizeMb: megabytes } });
  await Promise.all([
    early.start("log-thread.js", { name: "wal", ...young(3) }),
    early.start("worker.js", { name: "mvcc-store", ...young(config.memory.workerYoungBytes / 2 ** 20) }),
  ]);
}
