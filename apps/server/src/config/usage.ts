import { formatGoDuration } from "@quorate/common/internal";
import { buildVersion } from "../ports/build-version.js";
import { effectiveDefaults } from "./effective-defaults.js";
import { settingGroups, type SettingName, settingOf } from "./settings.js";

/** The version of etcd whose API is served. */
export const serverVersion = "3.7.1";

/** How the daemon is called; on stderr after every mistake in a flag. */
export const usageText = `Usage:

  etcd [flags]
    Start a member.

  etcd --version
    Show the version.

  etcd -h | --help
    Show the help information about the flags.

  etcd --config-file
    Path to the server configuration file. Note that if a configuration file is provided, other command line flags and environment variables will be ignored.

  etcd validate [--environment-file FILE] [--all] [flags]
    Check the settings without starting a member, and show where each comes from.

  etcd gateway
    Run a TCP proxy that forwards connections to available members.

  etcd grpc-proxy
    Run a gRPC proxy that caches reads and coalesces watches.
`;

const titles: Readonly<Record<keyof typeof settingGroups, string>> = {
  member: "Member",
  clustering: "Clustering",
  security: "Security",
  monitoring: "Logging, tracing, profiling and monitoring",
  tuning: "Behaviour",
  backup: "Continuous backup",
  special: "Unsafe and special",
};

/** All flags with their defaults, for `--help`. */
export function flagsText(): string {
  const groups = Object.entries(settingGroups) as [keyof typeof titles, Readonly<Record<string, unknown>>][];
  return groups
    .map(([group, members]) => {
      const flags = Object.keys(members).map((name) => flagText(name as SettingName));
      return `${titles[group]}:\n\n${flags.join("\n")}\n`;
    })
    .join("\n");
}

function flagText(name: SettingName): string {
  const setting = settingOf(name);
  const effectiveDefault = Object.hasOwn(effectiveDefaults, name)
    ? effectiveDefaults[name as keyof typeof effectiveDefaults]
    : setting.default;
  return `  --${name} '${derivedDefaults[name] ?? valueText(name, effectiveDefault)}'\n    ${setting.help}`;
}

/** Defaults that follow from other settings. */
const derivedDefaults: Readonly<Partial<Record<SettingName, string>>> = {
  "data-dir": "NAME.etcd",
  "wal-dir": "DATA-DIR/member/wal",
  "initial-cluster": "NAME=INITIAL-ADVERTISE-PEER-URLS",
};

/** A setting's value in the syntax of its flag. */
export function valueText(name: SettingName, value: unknown): string {
  if (settingOf(name).file.type === "time.Duration") return formatGoDuration(value as number);
  if (Array.isArray(value)) {
    return value.map((one) => (typeof one === "string" ? one : (one as { text: string }).text)).join(",");
  }
  return value instanceof Map ? [...value].map((pair) => pair.join("=")).join(",") : String(value);
}

/** Node's version, the platform and the architecture as Node names them, and the number of processors. */
export type Runtime = Readonly<{ version: string; platform: string; architecture: string; processors?: number }>;

/** The architecture as Go names it. */
export function goArchitecture({ architecture }: Runtime): string {
  return architecture === "x64" ? "amd64" : architecture;
}

/** What `--version` prints, in etcd's four lines. */
export function versionText(runtime: Runtime): string {
  return [
    `etcd Version: ${serverVersion}`,
    `Git SHA: quorate-${buildVersion()}`,
    `Go Version: node-${runtime.version}`,
    `Go OS/Arch: ${runtime.platform}/${goArchitecture(runtime)}`,
    "",
  ].join("\n");
}

/** The subcommands that run a proxy instead of a member. They have their own flags. */
export const proxySubcommands = ["gateway", "grpc-proxy"] as const;
