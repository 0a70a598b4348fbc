import type { Parsed, Setting } from "./setting.js";

/**
 * Accepts a value in a configuration file that has a different type than etcd requires but is unambiguous, by parsing
 * its text like the value of the setting's flag.
 * @param written the value with each scalar as it is spelled in the file, so that `007`, `off` and
 * `2031-03-09` are not changed by YAML's conversions.
 * @returns undefined when the value has no such text.
 */
export function readPlainValue(setting: Setting<unknown>, written: unknown): Parsed<unknown> | undefined {
  const text = textOf(setting, written);
  if (text === undefined) return undefined;
  // Quotes do not change the unit of a number, which is nanoseconds in a file.
  const isNanoseconds = setting.file.type === "time.Duration" && /^-?\d+$/.test(text);
  return setting.parse(isNanoseconds ? `${text}ns` : text);
}

function textOf({ file }: Setting<unknown>, written: unknown): string | undefined {
  if (typeof written === "string") return written;
  if (typeof written !== "object" || written === null) return undefined;
  const parts = Object.entries(written);
  if (!parts.every(([, part]) => typeof part === "string")) return undefined;
  if (Array.isArray(written)) return file.parts !== undefined || written.length === 1 ? written.join(",") : undefined;
  return file.parts === "pairs" ? parts.map(([key, part]) => `${key}=${part}`).join(",") : undefined;
}
