import { variableOf } from "../../../src/config/environment.js";
import { type SettingName, settingOf } from "../../../src/config/settings.js";

/** Settings in the syntax of their flags. */
export type Written = Partial<Record<SettingName, string>>;

export const entriesOf = (settings: Written) => Object.entries(settings) as [SettingName, string][];
export const keyOf = (name: SettingName): string => settingOf(name).fileKey ?? name;
export const asFlags = (settings: Written): string[] => entriesOf(settings).map(([name, text]) => `--${name}=${text}`);

export function asVariables(settings: Written): Record<string, string> {
  return Object.fromEntries(entriesOf(settings).map(([name, text]) => [variableOf(name), text]));
}

/** The lines of a configuration file, with each section once. */
export function asYaml(settings: Written, write: (text: string) => string = JSON.stringify): string[] {
  const linesOf = (entries: readonly (readonly [key: string, text: string])[]): string[] =>
    [...Map.groupBy(entries, ([key]) => key.split(".")[0] as string)].flatMap(([word, group]) => {
      const own = group.find(([key]) => key === word);
      if (own !== undefined) return [`${word}: ${write(own[1])}`];
      const nested = linesOf(group.map(([key, text]) => [key.slice(word.length + 1), text]));
      return [`${word}:`, ...nested.map((line) => `  ${line}`)];
    });
  return linesOf(entriesOf(settings).map(([name, text]) => [keyOf(name), text]));
}
