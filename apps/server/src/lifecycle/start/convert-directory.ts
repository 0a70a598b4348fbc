import type { Logger } from "@quorate/common";
import { formatGoBytes, quotaForConverted } from "@quorate/common/internal";
import { convertInThread, DatadirError, type DatadirFault } from "@quorate/datadir";
import type { Config } from "../../config/config.js";
import { pathErrorAdvice, replaceMemberAdvice } from "../../failure/advice.js";
import { trimAllocator } from "../../ports/process-memory.js";
import type { ExplainedError } from "./cluster/etcd-cluster.js";

type NotifyInit = (notice: `STATUS=${string}`) => Promise<void>;

/** With each report, systemd is asked to wait this much longer. The last sync reports nothing meanwhile. */
const extensionMicroseconds = 300_000_000;

/**
 * Converts the directory of a stopped etcd member to Quorate's format, and reports progress to the log and the init
 * system.
 */
export async function convertDirectory(
  config: Config,
  { logger, notifyInit }: { logger: Logger; notifyInit?: NotifyInit | undefined },
): Promise<ExplainedError | undefined> {
  const { dataDir, walDir } = config;
  // Errors are ignored here, because the readiness notification reports an unreachable init system.
  const reportStatus = (status: string): void =>
    void notifyInit?.(`STATUS=${status}\nEXTEND_TIMEOUT_USEC=${extensionMicroseconds}`).catch(() => {});
  logger.info("converting etcd's data directory", { "data-dir": dataDir });
  reportStatus("Converting etcd's data directory");
  try {
    // `kept` lists where etcd's original files are kept.
    const { kept, tookMs } = await convertInThread(
      {
        kind: "directory",
        dataDir,
        walDir,
        cacheBytes: config.memory.conversionCacheBytes,
        quotaBytes: config.store.quotaBytes,
      },
      {
        onProgress: ({ step, percent, bytes }) => {
          logger.info("conversion progress", { step, percent, size: formatGoBytes(bytes) });
          reportStatus(`Converting etcd's data directory: ${step}, ${percent}%`);
        },
      },
    );
    trimAllocator();
    logger.info("converted etcd's data directory", {
      "data-dir": dataDir,
      took: `${tookMs / 1000}s`,
      "etcd-files": kept,
      advice: "etcd cannot run on these files again. Delete them when you no longer want them as a backup.",
    });
    reportStatus("Converted etcd's data directory");
    return undefined;
  } catch (error) {
    if (!(error instanceof DatadirError)) throw error;
    return explainConversion(error, config);
  }
}

export function explainConversion(error: DatadirError, config: Config): ExplainedError {
  const { cause, advice } = explain(error.fault, config) ?? { cause: error.message, advice: replaceAdvice(config) };
  return { error: `cannot convert etcd's data directory ${config.dataDir}: ${cause}`, advice };
}

const unchangedAdvice = "etcd's files are unchanged, so etcd can be started on them again.";
const replaceAdvice = (config: Config): string => `${unchangedAdvice} If that fails, ${replaceMemberAdvice(config)}.`;

function explain(fault: DatadirFault, config: Config): { cause: string; advice: string } | undefined {
  switch (fault.code) {
    case "datadir/in-use":
    case "datadir/changed": {
      const process = "process" in fault && fault.process > 0 ? ` (process ${fault.process})` : "";
      return { cause: `etcd is still running on it${process}`, advice: "Stop etcd, then start this member again." };
    }
    case "datadir/busy":
      return {
        cause: "another Quorate process is using it",
        advice: "Stop that process, or give this member its own --data-dir.",
      };
    case "datadir/no-space":
      return {
        cause: `not enough free space in ${fault.path}: ${formatGoBytes(fault.neededBytes)} needed, ${formatGoBytes(fault.freeBytes)} free`,
        advice: `Free some space, or compact and defragment etcd. ${unchangedAdvice}`,
      };
    case "datadir/over-quota":
      return {
        cause: `the converted database would take ${formatGoBytes(fault.bytes)} of the quota of ${formatGoBytes(fault.quotaBytes)}, and a full member stops all writes`,
        advice: `Start this member with a --quota-backend-bytes of at least ${quotaForConverted(fault.bytes)}, or compact etcd. ${unchangedAdvice}`,
      };
    case "datadir/v2-keys":
      return {
        cause: `it holds ${fault.count} key(s) of the v2 API (${fault.examples.join(", ")}), which Quorate does not serve`,
        advice: `Copy the keys to the v3 API and delete them. ${unchangedAdvice}`,
      };
    case "datadir/exists":
      return {
        cause: `${fault.path} is left from an earlier conversion`,
        advice: `Move it away. ${unchangedAdvice}`,
      };
    case "datadir/newer":
      return {
        cause: `its storage version ${fault.version} is newer than this release supports`,
        advice: unchangedAdvice,
      };
    case "datadir/io":
      return {
        cause: `${fault.path}: ${fault.reason}`,
        advice: pathErrorAdvice(fault.path, fault.reason),
      };
    case "datadir/missing":
      return {
        cause: `${fault.path} is missing`,
        advice: `Check --data-dir and --wal-dir. ${replaceAdvice(config)}`,
      };
    case "datadir/untranslatable":
      return { cause: fault.reason, advice: unchangedAdvice };
    default:
      return "reason" in fault ? { cause: `${fault.path}: ${fault.reason}`, advice: replaceAdvice(config) } : undefined;
  }
}
