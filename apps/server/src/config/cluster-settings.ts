// The settings that `quoratectl config set` can change for the whole cluster. They use the parsers and checks of their
// flags.
import { auditSettings } from "@quorate/features/audit";
import type { SettingsCatalog, SettingTexts } from "@quorate/features/settings";
import type { LogLevel } from "@quorate/telemetry";
import { logLevels } from "@quorate/telemetry/internal";
import { findRetentionProblem, retentionOf } from "./backup-settings.js";
import { parseByteSize } from "./byte-size.js";
import { autoCompactionOf, findCompactionModeProblem, quotaBytesOf } from "./store-settings.js";
import { effectiveDefaults } from "./effective-defaults.js";
import { parseLevel } from "./log-settings.js";
import { type SettingName, type Settings, settingOf } from "./settings.js";
import { findSamplingRateProblem, parseRetention } from "./start-checks.js";
import { valueText } from "./usage.js";

/** The check of each flag's parsed value, which returns why that is invalid. */
const checks = {
  "quota-backend-bytes": () => undefined,
  "auto-compaction-mode": findCompactionModeProblem,
  "auto-compaction-retention": (settings: Settings) => {
    const parsed = parseRetention("periodic", settings["auto-compaction-retention"]);
    if (typeof parsed !== "number") return `${parsed.reason}; use h, m or s, as in 168h`;
    // Automatic compaction samples the revision ten times in each period.
    return parsed === 0 || parsed >= 1000 ? undefined : "it must be at least 1s, or 0 to turn automatic compaction off";
  },
  "backup-retention-age": findRetentionProblem,
  "backup-retention-count": () => undefined,
  "backup-retention-days": () => undefined,
  "distributed-tracing-sampling-rate": findSamplingRateProblem,
  "log-level": (settings: Settings) =>
    parseLevel(settings["log-level"]) === undefined ? `it must be one of ${logLevels.join(", ")}` : undefined,
} satisfies Partial<Record<SettingName, (settings: Settings) => string | undefined>>;

const flagNames = Object.keys(checks) as (keyof typeof checks)[];

/** Cluster settings that are not flags. Their default is empty, and their features read them from the replicated state. */
const settingsWithoutFlag: readonly Readonly<{ name: string; check(text: string): string | undefined }>[] = [
  ...auditSettings,
];

const valueLengthMax = 16_384;

/** What a member's flags say about the cluster settings. */
export type LocalSettings = Readonly<{
  /** The values of those that were given. */
  texts: Readonly<Record<string, string>>;
  hasBackup: boolean;
  hasTracing: boolean;
}>;

/** The settings that the process and its threads follow, as opposed to the core. */
export type ProcessSettings = Readonly<{ logLevel: LogLevel; samplingPerMillion: number }>;

export function localSettingsOf(settings: Settings, isGiven: (name: SettingName) => boolean): LocalSettings {
  // A setting can also come from the name that it had in an older etcd.
  // A quota of 0 asks for the default.
  const given = flagNames.filter(
    (name) => settings[name] !== settingOf(name).default || (isGiven(name) && name !== "quota-backend-bytes"),
  );
  return {
    texts: Object.fromEntries(given.map((name) => [name, textOf(name, settings[name])])),
    hasBackup: settings["backup-url"] !== "",
    hasTracing: settings["enable-distributed-tracing"],
  };
}

/** @param follow is called after each change, and at the start if the cluster has settings. */
export function settingsCatalog(
  { texts, hasBackup, hasTracing }: LocalSettings,
  follow: (settings: ProcessSettings) => void,
): SettingsCatalog {
  return {
    defaults: new Map([
      ...flagNames.map((name) => [name, textOf(name, settingOf(name).default)] as const),
      ...settingsWithoutFlag.map(({ name }) => [name, ""] as const),
    ]),
    flags: new Map(Object.entries(texts)),
    parse,
    findConflict(all, changed) {
      const { "auto-compaction-mode": mode, "auto-compaction-retention": retention } = settingsOf(all);
      const isAffected = changed.some((name) => name.startsWith("auto-compaction-"));
      // As in etcd, the flags would take the duration's nanoseconds for revisions, and so never compact.
      if (!isAffected || mode !== "revision" || /^\+?\d*$/.test(retention)) return undefined;
      return `auto-compaction-mode would be revision, but auto-compaction-retention the duration ${retention}; change both in one command`;
    },
    missingFlagOf(name) {
      if (name.startsWith("backup-") && !hasBackup) return "backup-url";
      return name.startsWith("distributed-tracing-") && !hasTracing ? "enable-distributed-tracing" : undefined;
    },
    resolve(all) {
      const settings = settingsOf(all);
      return {
        quotaBytes: quotaBytesOf(settings),
        autoCompaction: autoCompactionOf(settings),
        backupRetention: retentionOf(settings, (name) => all.has(name)),
      };
    },
    apply(all) {
      const settings = settingsOf(all);
      const samplingPerMillion = settings["distributed-tracing-sampling-rate"];
      follow({ logLevel: parseLevel(settings["log-level"]) ?? "info", samplingPerMillion });
    },
  };
}

function parse(name: string, given: string): string | { reason: string } {
  const text = given.trim();
  if (text.length > valueLengthMax) return { reason: `the value is longer than ${valueLengthMax} characters` };
  if (text === "") return { reason: 'the value is empty; "config unset" removes a setting' };
  const flag = flagNames.find((one) => one === name);
  if (flag === undefined) {
    const reason = settingsWithoutFlag.find((one) => one.name === name)?.check(text);
    return reason === undefined ? text : { reason };
  }
  let parsed = settingOf(flag).parse(text);
  if (parsed.kind === "invalid" && flag === "quota-backend-bytes") parsed = parseByteSize(text);
  if (parsed.kind === "invalid") {
    const expected = flag === "backup-retention-age" ? "a duration in h, m or s, as in 168h" : "a whole number";
    return { reason: parsed.reason === "parse error" ? `expected ${expected}` : parsed.reason };
  }
  if (typeof parsed.value === "number" && Math.abs(parsed.value) > Number.MAX_SAFE_INTEGER) {
    return { reason: "value out of range" };
  }
  const reason = checks[flag]({ [flag]: parsed.value } as unknown as Settings);
  return reason === undefined ? textOf(flag, parsed.value) : { reason };
}

function textOf(name: SettingName, value: unknown): string {
  return valueText(name, name === "quota-backend-bytes" && value === 0 ? effectiveDefaults[name] : value);
}

/** Parses valid texts. The result has only the cluster settings. */
function settingsOf(texts: SettingTexts): Settings {
  const values = flagNames.map((name) => {
    const text = texts.get(name);
    const parsed = text === undefined ? undefined : settingOf(name).parse(text);
    return [name, parsed?.kind === "value" ? parsed.value : settingOf(name).default];
  });
  return Object.fromEntries(values);
}
