import { signal } from "@preact/signals";
import { chinese } from "./chinese.js";

export type Language = "en" | "zh";

const storageName = "quorate-language";

function initialLanguage(): Language {
  const stored = localStorage.getItem(storageName);
  if (stored === "en" || stored === "zh") return stored;
  return navigator.language.toLowerCase().startsWith("zh") ? "zh" : "en";
}

export const language = signal<Language>(initialLanguage());

export function setLanguage(next: Language): void {
  localStorage.setItem(storageName, next);
  language.value = next;
}

/**
 * Translates a text into the current language. The English text is also the lookup key. `{name}` is replaced by that
 * value, and `{name|key|keys}` by the singular or the plural word.
 * A test checks the translation tables against the texts in the sources.
 */
export function translate(text: string, values: Readonly<Record<string, string | number>> = {}): string {
  const template = language.value === "zh" ? (chinese[text] ?? text) : text;
  return template.replace(/\{(\w+)(?:\|([^|}]*)\|([^|}]*))?\}/g, (whole, name: string, one?: string, many?: string) => {
    const value = values[name];
    if (one !== undefined) return (value === 1 ? one : many) ?? "";
    return value === undefined ? whole : typeof value === "number" ? formatNumber(value) : value;
  });
}

const locales: Readonly<Record<Language, string>> = { en: "en-GB", zh: "zh-CN" };

export function formatNumber(value: number): string {
  return new Intl.NumberFormat(locales[language.value]).format(value);
}

const units = ["B", "kB", "MB", "GB", "TB"];

/** Uses the units and the rounding of `quoratectl` and of the diagnosis, so that one size reads the same everywhere. */
export function formatBytes(bytes: number): string {
  const power = bytes < 1000 ? 0 : Math.min(units.length - 1, Math.floor(Math.log10(bytes) / 3));
  const amount = Math.round((10 * bytes) / 1000 ** power) / 10;
  const digits = power > 0 && amount < 10 ? 1 : 0;
  const options = { minimumFractionDigits: digits, maximumFractionDigits: digits, roundingMode: "halfEven" } as const;
  return `${new Intl.NumberFormat(locales[language.value], options).format(amount)} ${units[power]}`;
}

export function formatDateTime(atMs: number): string {
  return new Intl.DateTimeFormat(locales[language.value], { dateStyle: "medium", timeStyle: "medium" }).format(atMs);
}

export function formatTimeOfDay(atMs: number): string {
  return new Intl.DateTimeFormat(locales[language.value], { timeStyle: "medium" }).format(atMs);
}

/** A duration as its two largest units: "2 h 5 min". */
export function formatDuration(seconds: number): string {
  const whole = Math.max(0, Math.round(seconds));
  const parts: readonly (readonly [number, string])[] = [
    [Math.floor(whole / 86_400), translate("d")],
    [Math.floor(whole / 3600) % 24, translate("h")],
    [Math.floor(whole / 60) % 60, translate("min")],
    [whole % 60, translate("s")],
  ];
  const first = parts.findIndex(([amount]) => amount > 0);
  if (first < 0) return `0 ${translate("s")}`;
  return parts
    .slice(first, first + 2)
    .filter(([amount]) => amount > 0)
    .map(([amount, unit]) => `${amount} ${unit}`)
    .join(" ");
}
