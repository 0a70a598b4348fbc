import type { AutoCompactionOptions } from "@quorate/core/contract";
import { effectiveDefaults } from "./effective-defaults.js";
import type { Settings } from "./settings.js";
import { parseRetention } from "./start-checks.js";

/** Undefined if the quota is disabled. */
export function quotaBytesOf({ "quota-backend-bytes": bytes }: Settings): number | undefined {
  return bytes < 0 ? undefined : bytes || effectiveDefaults["quota-backend-bytes"];
}

export function findCompactionModeProblem({ "auto-compaction-mode": mode }: Settings): string | undefined {
  return mode === "periodic" || mode === "revision"
    ? undefined
    : `unknown auto-compaction-mode ${JSON.stringify(mode)}`;
}

export function autoCompactionOf(settings: Settings): AutoCompactionOptions {
  const mode = settings["auto-compaction-mode"];
  const retention = parseRetention(mode, settings["auto-compaction-retention"]);
  if (typeof retention !== "number" || retention === 0) return { mode: "off" };
  return mode === "revision" ? { mode: "revision", retention } : { mode: "periodic", retentionMs: retention };
}
