// The type declarations of `import "quorate"`: one file that needs no other package.
import { readFileSync } from "node:fs";
import { type SettingName, settingOf } from "../dist/config/settings.js";
import { isDuration, settingsByOption } from "../dist/embed/setting-options.js";

function typeOf(name: SettingName): string {
  const { default: value, file } = settingOf(name);
  if (isDuration(name)) return "number | string";
  return file.parts === undefined ? typeof value : "string | readonly string[]";
}

function declare([option, name]: [string, SettingName]): string {
  const unit = isDuration(name) ? ' Milliseconds, or a text like "5s".' : "";
  return `    /** \`--${name}\`: ${settingOf(name).help}${unit} */\n    readonly ${option}?: ${typeOf(name)} | undefined;\n`;
}

function compiled(file: string): string {
  return readFileSync(new URL(`../dist/embed/${file}.d.ts`, import.meta.url), "utf8").replaceAll(/^import .*\n/gm, "");
}

export function embedTypes(): string {
  const settings = `export interface SettingOptions {\n${[...settingsByOption].map(declare).join("")}}\n`;
  return `/// <reference lib="esnext.disposable" />\n${compiled("index")}${compiled("api")}${settings}`;
}
