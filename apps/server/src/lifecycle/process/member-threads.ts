import { findEtcdFiles } from "@quorate/datadir";
import type { Config } from "../../config/config.js";
import type { PrestartedThreads } from "./prestarted-threads.js";

/**
 * Starts the WAL thread and the store thread ahead of their use. The options must be those that their packages pass,
 * or these threads are wasted; `test/lifecycle/process/start-cost.test.ts` checks that.
 */
export async function startMemberThreads(config: Config, prestarted: Pick<PrestartedThreads, "start">): Promise<void> {
  // The conversion of etcd's files needs the memory first.
  if (config.migrateFromEtcd && ["member", "converting"].includes(findEtcdFiles(config))) return;
  const youngGenerationLimit = (megabytes: number) => ({ resourceLimits: { maxYoungGenerationSizeMb: megabytes } });
  await Promise.all([
    prestarted.start("log-thread.js", { name: "wal", ...youngGenerationLimit(3) }),
    prestarted.start("worker.js", {
      name: "mvcc-store",
      ...youngGenerationLimit(config.memory.workerYoungBytes / 2 ** 20),
    }),
  ]);
}
