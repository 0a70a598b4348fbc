import { isDeepStrictEqual } from "node:util";
import { assertNever } from "@quorate/common/internal";
import { variableOf } from "./environment.js";
import type { GateSettings } from "./feature-gates.js";
import {
  type AcceptedName,
  type FormerName,
  type FormerSetting,
  formerSettings,
  isFormerName,
  syntaxOf,
} from "./former-settings.js";
import type { LogLine } from "./log-line.js";
import type { GivenSettings } from "./parse-flags.js";
import type { SettingName } from "./settings.js";
import { withoutEffectLine } from "./without-effect.js";

/** Where a setting was given. Messages spell its name, and that of its successor, accordingly. */
export type Source = "flag" | "variable" | "file";

/**
 * The result of translating former settings (those of etcd 3.4 to 3.6): current settings only, a warning for each
 * former one, and the reasons for which a start is refused.
 */
export type Translated = {
  given: Map<SettingName, unknown>;
  lines: LogLine[];
  errors: string[];
  /** Reasons that count only for a member without data. */
  bootstrapErrors: string[];
};

/** The settings that tell a new member its cluster. */
const bootstrapSettings: readonly SettingName[] = ["initial-cluster", "discovery-srv", "discovery-endpoints"];

/** Turns the names and values of etcd 3.4 to 3.6 into those of 3.7. */
export function translateFormer(given: GivenSettings, sourceOf: (name: AcceptedName) => Source): Translated {
  const result: Translated = { given: new Map(), lines: [], errors: [], bootstrapErrors: [] };
  for (const [name, value] of given) if (!isFormerName(name)) result.given.set(name, value);
  for (const [name, value] of given) if (isFormerName(name)) translate(result, { name, value }, sourceOf);
  if (result.given.get("logger") === "capnslog") {
    result.given.delete("logger");
    const reason = "capnslog was removed in etcd 3.5; log lines have zap's format";
    result.lines.push(withoutEffectLine(displayName("logger", sourceOf("logger"), "capnslog"), reason));
  }
  // The default of etcd 3.4 and 3.5, which templates write out.
  if (result.given.get("auto-compaction-mode") === "") result.given.delete("auto-compaction-mode");
  return result;
}

function translate(
  { given, lines, errors, bootstrapErrors }: Translated,
  { name, value }: Readonly<{ name: FormerName; value: unknown }>,
  sourceOf: (name: AcceptedName) => Source,
): void {
  const former: FormerSetting = formerSettings[name];
  const source = sourceOf(name);
  const flag = displayName(name, source);
  const warnOfRename = (successor: string): void => {
    lines.push({ level: "warn", message: "setting was renamed", fields: { flag, "new-name": successor } });
  };
  // etcd 3.7 refuses former flags, but ignores former variables and keys.
  const reportConflict = (other: string): void => {
    if (source !== "flag") lines.push(withoutEffectLine(flag, `${other} is the same setting and takes precedence`));
    else errors.push(`${flag} and ${other} are the same setting and have different values; remove ${flag}`);
  };
  switch (former.kind) {
    case "renamed":
      if (given.has(former.to) && !isDeepStrictEqual(given.get(former.to), value)) {
        return reportConflict(displayName(former.to, sourceOf(former.to)));
      }
      given.set(former.to, value);
      return warnOfRename(displayName(former.to, source));
    case "gate": {
      const gates = new Map(given.get("feature-gates") as GateSettings | undefined);
      const other = gates.get(former.to);
      if (other !== undefined && other !== value) {
        return reportConflict(displayName("feature-gates", sourceOf("feature-gates"), `${former.to}=${other}`));
      }
      given.set("feature-gates", gates.set(former.to, value === true));
      return warnOfRename(displayName("feature-gates", source, `${former.to}=${value}`));
    }
    case "debug":
      // As in etcd 3.4, it overrides the log level when it is true and leaves it alone otherwise.
      if (value === true) given.set("log-level", "debug");
      return warnOfRename(displayName("log-level", source, value === true ? "debug" : undefined));
    case "obsolete":
      return void lines.push(withoutEffectLine(flag, former.reason));
    case "unsupported": {
      if (value !== former.setting.default) {
        const error = `${displayName(name, source, String(value))} is not supported: ${former.reason}. ${former.advice}`;
        if (former.fatalWhen.asFlag && source === "flag") return void errors.push(error);
        const hasBootstrap = bootstrapSettings.some((other) => String(given.get(other) ?? "") !== "");
        if (former.fatalWhen.asOnlyBootstrap && !hasBootstrap) bootstrapErrors.push(error);
      }
      return void lines.push(withoutEffectLine(flag, former.reason));
    }
    default:
      return assertNever(former, "kind of former setting");
  }
}

/** The name of a setting as its source spells it. */
export function displayName(name: AcceptedName, source: Source, value?: string): string {
  const names = { flag: `--${name}`, variable: variableOf(name), file: syntaxOf(name).fileKey ?? name };
  return value === undefined ? names[source] : `${names[source]}${source === "file" ? ": " : "="}${value}`;
}
