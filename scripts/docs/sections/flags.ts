import { variableOf } from "../../../apps/server/dist/config/environment.js";
import { gateStates } from "../../../apps/server/dist/config/feature-gates.js";
import {
  type FormerName,
  type FormerSetting,
  formerSettings,
} from "../../../apps/server/dist/config/former-settings.js";
import {
  defaultSettings,
  ignoredFlags,
  type SettingName,
  settingNames,
  settingOf,
} from "../../../apps/server/dist/config/settings.js";
import { flagsText } from "../../../apps/server/dist/config/usage.js";
import { warnWithoutEffect } from "../../../apps/server/dist/config/without-effect.js";
import type { FlagTable } from "../../../apps/server/dist/proxy/flags/flag-table.js";
import { gatewayFlags, grpcProxyFlags } from "../../../apps/server/dist/proxy/flags/flags.js";
import { formatGoDuration } from "../../../packages/common/dist/internal.js";
import { code, codeList, paragraphs, plain, type Sections, sortedEntries, table } from "../markdown.ts";
import { etcdFlags } from "./etcd-flags.ts";

const gates = gateStates(new Map());

export function flagSections(): Sections {
  const reasons = reasonsForIgnoring();
  const ignored = settingNames.filter((name) => reasons.has(`--${name}`));
  return {
    server: serverFlags(new Set(ignored)),
    added: `${codeList(settingNames.filter((name) => !etcdFlags.has(name)).map((name) => `--${name}`))}.`,
    gates: table(
      ["Gate", "Stage", "Default", "Ignored because"],
      gates.map(({ name, stage, isOn }) => [
        code(name),
        stage.toLowerCase(),
        code(String(isOn)),
        plain(reasons.get(`--feature-gates=${name}`) ?? ""),
      ]),
    ),
    ignored: table(
      ["Flag", "Reason"],
      ignored.map((name) => [code(`--${name}`), plain(reasons.get(`--${name}`) ?? "")]),
    ),
    skipped: `${codeList(ignoredFlags.map((name) => `--${name}`))}.`,
    former: table(
      ["Former flag", "Result"],
      sortedEntries(formerSettings).map(([name]) => [code(`--${name}`), outcomeOf(formerSettings[name as FormerName])]),
    ),
    gateway: proxyFlags(gatewayFlags),
    "grpc-proxy": proxyFlags(grpcProxyFlags),
  };
}

/** Groups and effective defaults are read from the text of `--help`, so that both always agree. */
function serverFlags(ignored: ReadonlySet<SettingName>): string {
  const missing = new Set<string>(settingNames);
  const groups = flagsText()
    .split(/^(?=\S)/m)
    .map((group) => {
      const rows = [...group.matchAll(/^ {2}--(\S+) '(.*)'$/gm)].map(([, flag, value = ""]) => {
        const name = flag as SettingName;
        missing.delete(name);
        const { help, fileKey = name } = settingOf(name);
        const key = fileKey === name ? "" : ` File key: ${code(fileKey) || "none"}.`;
        return [
          code(`--${name}`),
          name === "version" ? "none" : code(variableOf(name)),
          code(value),
          `${plain(help)}${key}${ignored.has(name) ? " [Ignored](#ignored-settings)." : ""}`,
        ];
      });
      const title = group.slice(0, group.indexOf(":\n"));
      return `### ${title}\n\n${table(["Flag", "Variable", "Default", "Description"], rows)}`;
    });
  if (missing.size > 0) throw new Error(`not found in the server's help: ${[...missing].join(", ")}`);
  return paragraphs(groups);
}

/** The warnings of a member that was given every setting and every gate, by the flag that they name. */
function reasonsForIgnoring(): ReadonlyMap<string, string> {
  const settings = { ...defaultSettings(), "feature-gates": new Map(gates.map(({ name }) => [name, true])) };
  const lines = warnWithoutEffect(settings, () => true);
  return new Map(lines.map(({ fields }) => [String(fields?.flag), String(fields?.reason)]));
}

function outcomeOf(former: FormerSetting): string {
  switch (former.kind) {
    case "renamed":
      return `Acts as ${code(`--${former.to}`)}.`;
    case "gate":
      return `Sets the feature gate ${code(former.to)}.`;
    case "debug":
      return "Acts as `--log-level=debug`.";
    case "obsolete":
      return `Ignored: ${plain(former.reason)}.`;
    case "unsupported": {
      const cases = [
        ...(former.fatalWhen.asFlag ? ["as a flag"] : []),
        ...(former.fatalWhen.asOnlyBootstrap
          ? ["for a member that has neither data nor another bootstrap setting"]
          : []),
      ];
      const unless = code(String(former.setting.default)) || "empty";
      return `Ignored: ${plain(former.reason)}. Unless ${unless}, it is refused ${cases.join(", and ")}. ${plain(former.advice)}.`;
    }
  }
}

function proxyFlags(flags: FlagTable): string {
  return table(
    ["Flag", "Type", "Default", "Description"],
    sortedEntries(flags).map(([name, flag]) => [
      code(`--${name}`),
      flag.kind,
      code(flag.kind === "duration" ? formatGoDuration(flag.default) : String(flag.default)),
      plain(flag.help),
    ]),
  );
}
