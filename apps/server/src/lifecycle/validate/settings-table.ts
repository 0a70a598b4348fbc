import { effectiveDefaults } from "../../config/effective-defaults.js";
import { type AcceptedName, type FormerSetting, formerSettings, isFormerName } from "../../config/former-settings.js";
import type { Config } from "../../config/config.js";
import type { EffectiveSettings } from "../../config/read-config.js";
import { withoutSecret } from "../../config/secrets.js";
import { type SettingName, settingNames, settingOf } from "../../config/settings.js";
import { valueText } from "../../config/usage.js";

/** A longer value shifts its own row instead of widening the table. */
const valueWidthMax = 48;

/**
 * Lists the effective settings with their sources, and without secrets.
 * @param describe says where a setting was given.
 */
export function settingsTable(
  effective: EffectiveSettings & Readonly<{ config: Config }>,
  { showsDefaults, describe }: Readonly<{ showsDefaults: boolean; describe: (name: AcceptedName) => string }>,
): string {
  const { settings, given, config } = effective;
  const rows = [["SETTING", "VALUE", "SOURCE"]];
  for (const name of settingNames) {
    if (name === "version") continue;
    const names = [...given.keys()].filter((one) => one === name || successorOf(one) === name);
    const isDerived = valueText(name, settings[name]) !== valueText(name, settingOf(name).default);
    if (names.length === 0 && !isDerived && !showsDefaults) continue;
    // The member replaces a zero, or a value outside the allowed range, in these settings.
    const replaced: Partial<Record<SettingName, number>> = {
      ...(settings[name] === 0 ? effectiveDefaults : {}),
      "bcrypt-cost": config.auth.bcryptCost,
      "raft-read-timeout": config.raft.readTimeoutMs,
      "raft-write-timeout": config.raft.writeTimeoutMs,
      "watch-progress-notify-interval": config.limits.watchProgressMs,
    };
    const value = withoutSecret(name, valueText(name, replaced[name] ?? settings[name]));
    const source = names.map(describe).join(", ") || (isDerived ? "derived" : "default");
    rows.push([name, /^$|^\s|\s$|\p{C}/u.test(value) ? JSON.stringify(value) : value, source]);
  }
  const [nameWidth = 0, valueWidth = 0] = [0, 1].map((at) => Math.max(...rows.map((row) => row[at]?.length ?? 0)));
  const format = ([name = "", value = "", source]: readonly string[]): string =>
    `${name.padEnd(nameWidth)}  ${value.padEnd(Math.min(valueWidth, valueWidthMax))}  ${source}\n`;
  return rows.map(format).join("");
}

/** The current setting that a name of etcd 3.4 to 3.6 sets. */
function successorOf(name: AcceptedName): SettingName | undefined {
  if (!isFormerName(name)) return undefined;
  const former: FormerSetting = formerSettings[name];
  if (former.kind === "renamed") return former.to;
  return former.kind === "gate" ? "feature-gates" : former.kind === "debug" ? "log-level" : undefined;
}
