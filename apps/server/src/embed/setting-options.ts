import { type SettingName, type Settings, settingNames, settingOf } from "../config/settings.js";

/** Flags that act on the whole process, or that replace all other settings. */
const processSettings = ["config-file", "version", "memory-mlock"] as const;

type CamelCase<Name> = Name extends `${infer Head}-${infer Rest}` ? `${Head}${Capitalize<CamelCase<Rest>>}` : Name;
type OptionValue<Value> = Value extends boolean
  ? boolean
  : Value extends number
    ? number | string
    : string | readonly string[];

/** The settings as options. `scripts/embed-types.ts` publishes them spelled out, with their help texts. */
export type SettingOptions = {
  readonly [Name in Exclude<SettingName, (typeof processSettings)[number]> as CamelCase<Name>]?:
    | OptionValue<Settings[Name]>
    | undefined;
};

/** The setting behind each option. */
export const settingsByOption: ReadonlyMap<string, SettingName> = new Map(
  settingNames
    .filter((name) => !processSettings.some((excluded) => excluded === name))
    .map((name) => [name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase()), name]),
);

export function isDuration(name: SettingName): boolean {
  return settingOf(name).file.type === "time.Duration";
}

/**
 * Converts options to command-line flags, so that the server's parser checks them. @returns an error message for an
 * unknown option.
 */
export function flagsOf(options: SettingOptions): string[] | string {
  const flags: string[] = [];
  for (const [option, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const name = settingsByOption.get(option);
    if (name === undefined) return `unknown option "${option}"; options are the server's flags in camel case`;
    flags.push(`--${name}=${String(value)}${typeof value === "number" && isDuration(name) ? "ms" : ""}`);
  }
  return flags;
}
