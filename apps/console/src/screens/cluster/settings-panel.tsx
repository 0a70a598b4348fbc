import { plainCommand } from "../../commands/command.js";
import { CommandLine } from "../../components/command-line.js";
import { formatBytes, formatDateTime, translate } from "../../language/translate.js";
import type { ClusterSetting, MemberCondition } from "../../member/diagnostics.js";
import { UsageTable } from "../usage/usage-table.js";

/** Shows the settings that `quoratectl config` can change, with one row for each value that some member follows. */
export function SettingsPanel({ members }: { members: readonly MemberCondition[] }) {
  const reporting = members.filter(({ cluster_settings: settings }) => settings !== undefined);
  if (reporting.length === 0) return undefined;
  const all = reporting.flatMap(({ member_name: member, cluster_settings: settings = [] }) =>
    settings.map((setting) => ({ member, setting })),
  );
  const byName = [...Map.groupBy(all, ({ setting }) => setting.name).values()];
  const rows = byName
    .flatMap((ofName) => [...Map.groupBy(ofName, ({ setting }) => `${setting.source} ${setting.value}`).values()])
    .map((group) => {
      const { setting } = group[0] as (typeof all)[number];
      const at = group.length < reporting.length ? ` (${group.map(({ member }) => member).join(", ")})` : "";
      return { texts: [setting.name, textOf(setting), sourceOf(setting) + at], figures: [] };
    });
  return (
    <section class="titled-table" aria-label={translate("Settings")}>
      <h2>{translate("Settings")}</h2>
      <UsageTable
        label={translate("Settings")}
        header={{ texts: [translate("Name"), translate("Value"), translate("Source")], figures: [] }}
        rows={rows}
      />
      <CommandLine command={plainCommand("config", "list")} />
    </section>
  );
}

function textOf({ name, value = "–" }: ClusterSetting): string {
  return name === "quota-backend-bytes" && Number(value) > 0 ? `${value} (${formatBytes(Number(value))})` : value;
}

function sourceOf({ source, author, changed_time_us: timeUs }: ClusterSetting): string {
  if (source !== "cluster") return source === "flag" ? translate("Flag") : translate("Default");
  const time = formatDateTime(Number(timeUs ?? 0) / 1000);
  return author === undefined
    ? translate("Cluster, set at {time}", { time })
    : translate("Cluster, set by {author} at {time}", { author, time });
}
