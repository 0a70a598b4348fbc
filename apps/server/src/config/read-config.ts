// Reads the configuration from flags, environment variables or a file, with etcd's precedence, messages and exit codes.
// It neither logs nor exits, but returns the lines to log, because the logger depends on the result.
import { findPathFlagProblem } from "@quorate/common/internal";
import { hideUrlPasswords } from "@quorate/telemetry/internal";
import { singleMemberCluster, type MemberUrl, parseUrls } from "@quorate/datadir/internal";
import { buildConfig } from "./build-config.js";
import type { Config } from "./config.js";
import { knownKeys, parseConfigFile, type ReadFile } from "./config-file.js";
import { type Environment, parseEnvironment } from "./environment.js";
import type { LogLine } from "./log-line.js";
import { defaultLogSettings, type LogSettings, parseLogSettings } from "./log-settings.js";
import { type GivenSettings, type ParsedFlags, parseFlags } from "./parse-flags.js";
import { nearestName } from "./nearest-name.js";
import { type AcceptedName, acceptedNames, syntaxOf } from "./former-settings.js";
import { type Source, translateFormer } from "./translate-former.js";
import { hidden, isSecret, withoutSecretsInText } from "./secrets.js";
import { defaultSettings, type SettingName, type Settings } from "./settings.js";
import { checkStart, type SettingError } from "./start-checks.js";
import { flagsText, type Runtime, usageText, versionText } from "./usage.js";
import { unsetAdvertiseError, validate, settingWarnings } from "./validate.js";
import { warnWithoutEffect } from "./without-effect.js";

/** All inputs of the configuration. */
export type ConfigInput = Readonly<{
  /** The arguments after the program's name. */
  argv: readonly string[];
  environment: Environment;
  readFile: ReadFile;
  runtime: Runtime;
  /** The address of the interface of the default route, advertised in place of 0.0.0.0; undefined when there is none. */
  defaultHost?: string | undefined;
  /** The memory that the cgroup and the machine allow. Absent: no limit. */
  memoryBytes?: number | undefined;
}>;

/** The program must exit instead of starting a member, after it has written these log lines and this output. */
export type ConfigExit = Readonly<{
  kind: "exit";
  exitCode: number;
  stdout: string;
  stderr: string;
  log: LogSettings;
  lines: readonly LogLine[];
  /** Names the wrong setting, where the text for stderr is etcd's and does not. */
  advice?: string;
}>;

/** A member is to run; the lines are to be logged first. */
export type ConfigRun = Readonly<{ kind: "run"; config: Config; lines: readonly LogLine[] }>;

/** The values from which a `Config` was built, with defaults and derived ones, and the settings that were given. */
export type EffectiveSettings = Readonly<{ settings: Settings }> & Pick<Sources, "given" | "sourceOf">;

/** The settings that were given, where each came from (a flag, a variable or the file), and the lines to log. */
type Sources = {
  given: GivenSettings;
  isFromFile: boolean;
  sourceOf: (name: AcceptedName) => Source;
  lines: readonly LogLine[];
};

/**
 * Builds the configuration from arguments, variables and a file, or says how to exit instead. Its only I/O is
 * `readFile`.
 */
export function readConfig(input: ConfigInput): ConfigRun | ConfigExit {
  const result = readSettings(input);
  return result.kind === "exit" ? result : { kind: "run", config: result.config, lines: result.lines };
}

/** Like `readConfig`, and also says which settings the configuration comes from. */
export function readSettings(input: ConfigInput): (ConfigRun & EffectiveSettings) | ConfigExit {
  const flags = parseFlags(input.argv);
  if (flags.kind === "help") return exitWith({ exitCode: 0, stderr: `${usageText}\n`, stdout: flagsText() });
  if (flags.kind === "usage") return exitWith({ exitCode: 2, stderr: usageOf(flags) });
  const [word] = flags.positional;
  if (word !== undefined) {
    // The word may be a secret that a space has separated from its flag, or from its own beginning.
    const shown = isSecret(flags.written.at(-1)?.name ?? "") ? hidden : withoutSecretsInText(word);
    return invalidSettings(`${JSON.stringify(shown)} is not a valid flag`, [], defaultLogSettings);
  }
  if (flags.given.get("version") === true) return exitWith({ exitCode: 0, stdout: versionText(input.runtime) });
  const sources = collectSources(input, flags.given);
  return "kind" in sources ? sources : check(input, sources);
}

function exitWith(parts: Partial<ConfigExit> & { exitCode: number }): ConfigExit {
  return {
    kind: "exit",
    stdout: "",
    log: defaultLogSettings,
    lines: [],
    ...parts,
    stderr: hideUrlPasswords(parts.stderr ?? ""),
  };
}

function invalidSettings(error: string, lines: readonly LogLine[], log: LogSettings): ConfigExit {
  const fields = { error };
  const more: readonly LogLine[] =
    error === unsetAdvertiseError ? [{ level: "warn", message: "advertise client URLs are not set", fields }] : [];
  return exitWith({
    exitCode: 1,
    log,
    lines: [...lines, { level: "warn", message: "failed to verify flags", fields }, ...more],
  });
}

/** Takes the file if there is one, else flags and variables. */
function collectSources(input: ConfigInput, flags: GivenSettings): Sources | ConfigExit {
  const path = String(flags.get("config-file") ?? "") || (input.environment.ETCD_CONFIG_FILE ?? "");
  if (path === "") return collectFromEnvironment(input.environment, flags);
  const pathProblem = findPathFlagProblem([["config-file", path]]);
  if (pathProblem !== undefined) return invalidSettings(pathProblem, [], defaultLogSettings);
  const file = parseConfigFile(path, input.readFile);
  if (file.kind === "invalid") return invalidSettings(file.error, [], defaultLogSettings);
  if (file.kind === "plain") return exitWith({ exitCode: 1, stderr: file.text });
  if (file.kind === "panic") return exitWith({ exitCode: 2, stderr: `panic: ${file.text}\n` });
  const message =
    "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided";
  // etcd and Quorate share the file during a migration from etcd, so this one setting also counts as a flag or
  // variable.
  const { ETCD_MIGRATE_FROM_ETCD } = input.environment;
  const fromEnvironment = parseEnvironment({ ETCD_MIGRATE_FROM_ETCD }, new Map());
  if (fromEnvironment.errors[0] !== undefined)
    return invalidSettings(fromEnvironment.errors[0], [], defaultLogSettings);
  const migrates = flags.get("migrate-from-etcd") ?? fromEnvironment.given.get("migrate-from-etcd");
  const given: GivenSettings =
    migrates === undefined ? file.given : new Map([...file.given, ["migrate-from-etcd", migrates]]);
  const lines: readonly LogLine[] = [
    { level: "info", message, fields: { path } },
    ...(file.isEmpty ? [{ level: "warn", message: emptyFileMessage, fields: { path } } as const] : []),
    ...file.unknownKeys.map(unknownKeyLine),
    ...ignoredBackupLines(input.environment, flags),
  ];
  // Ignoring --join would let a member without data bootstrap a cluster.
  if ((flags.has("join") || input.environment.ETCD_JOIN) && !given.has("join")) {
    return invalidSettings(
      "--join has no effect beside a configuration file; move it into the file",
      lines,
      defaultLogSettings,
    );
  }
  const sourceOf = (name: AcceptedName): Source =>
    name !== "migrate-from-etcd" || migrates === undefined ? "file" : flags.has(name) ? "flag" : "variable";
  return { given, isFromFile: true, sourceOf, lines };
}

/**
 * Warns of backup settings that a configuration file overrides. The backup would be missing, unencrypted or kept too
 * briefly.
 */
function ignoredBackupLines(environment: Environment, flags: GivenSettings): LogLine[] {
  const variables = Object.keys(environment).filter((name) => name.startsWith("ETCD_BACKUP_") && environment[name]);
  const ignored = [
    ...[...flags.keys()].filter((name) => name.startsWith("backup-")).map((name) => `--${name}`),
    ...variables,
  ];
  const message = "backup settings beside a configuration file are ignored; move them into the file";
  return ignored.length === 0 ? [] : [{ level: "warn", message, fields: { ignored: ignored.join(", ") } }];
}

const emptyFileMessage = "the configuration file is empty; all settings have their defaults";

/** Warns of an unknown key and suggests the intended one. Many flags have a nested key, and some have none. */
function unknownKeyLine(key: string): LogLine {
  const nearest = nearestName(key, acceptedNames);
  const meant = nearest === undefined ? undefined : (syntaxOf(nearest).fileKey ?? nearest);
  const hint = meant === "" ? { reason: `--${nearest} can only be a flag or a variable` } : { "did-you-mean": meant };
  const nesting =
    key.includes(".") && knownKeys.includes(key) ? { reason: "write each part on a line of its own" } : {};
  const fields = meant === undefined ? { key, ...nesting } : { key, ...hint };
  return { level: "warn", message: "the configuration file has a key that means nothing", fields };
}

function collectFromEnvironment(environment: Environment, flags: GivenSettings): Sources | ConfigExit {
  const variables = parseEnvironment(environment, flags);
  if (variables.conflict) return exitWith({ exitCode: 1, lines: variables.logs });
  const [error, ...others] = variables.errors;
  if (error !== undefined)
    return invalidSettings(
      error,
      [...variables.logs, ...others.map((other) => additionalErrorLine({ error: other }))],
      defaultLogSettings,
    );
  const sourceOf = (name: AcceptedName): Source => (variables.given.has(name) ? "variable" : "flag");
  return { given: new Map([...flags, ...variables.given]), isFromFile: false, sourceOf, lines: variables.logs };
}

/** The first error and the usage text, as etcd prints them, followed by further errors and hints. */
function usageOf({ message, more }: Extract<ParsedFlags, { kind: "usage" }>): string {
  const rest = more.length === 0 ? "" : `\n${more.join("\n")}\n`;
  return `${message}\n${usageText}${rest}`;
}

function check(input: ConfigInput, sources: Sources): (ConfigRun & EffectiveSettings) | ConfigExit {
  const { isFromFile } = sources;
  // Former settings are those of etcd 3.4 to 3.6 that 3.7 has renamed or removed.
  const { given, ...former } = translateFormer(sources.given, sources.sourceOf);
  const isGiven = (name: SettingName): boolean => given.has(name);
  const settings = withDefaults(given, isFromFile);
  // Paths are checked first, because the log file could be one of the bad ones.
  const pathProblem = findPathFlagProblem(Object.entries(settings));
  if (pathProblem !== undefined) return invalidSettings(pathProblem, sources.lines, defaultLogSettings);
  const parsedLog = parseLogSettings(settings);
  if (parsedLog.kind === "panic")
    return exitWith({
      exitCode: 2,
      stderr: `panic: ${parsedLog.text}\n`,
      lines: sources.lines,
      advice: parsedLog.advice,
    });
  const validationErrors = [
    ...former.errors,
    ...(parsedLog.kind === "invalid" ? [parsedLog.error] : []),
    ...validate(settings, (name) => !isFromFile && isGiven(name)),
  ];
  // These checks come after the validation in etcd, and fail with another log line.
  const start = checkStart(settings, input.readFile);
  const [first, ...others] = [...validationErrors.map((error) => ({ error })), ...start.errors];
  const log = parsedLog.kind === "log" ? parsedLog.log : defaultLogSettings;
  const lines = [...sources.lines, ...former.lines];
  if (parsedLog.kind === "log")
    lines.push(...settingWarnings(settings, isGiven), ...warnWithoutEffect(settings, isGiven));
  if (validationErrors.length === 0) lines.push(...start.lines);
  // etcd reports only the first error. The others are logged before it, so that the last line is etcd's.
  lines.push(...others.map(additionalErrorLine));
  if (first === undefined && parsedLog.kind === "log") {
    const completed = withDerivedSettings(settings, input.defaultHost);
    const config = buildConfig(completed.settings, { log, isGiven }, input.memoryBytes);
    return {
      kind: "run",
      config: { ...config, bootstrap: { ...config.bootstrap, bootstrapError: former.bootstrapErrors[0] } },
      lines: [...lines, ...completed.lines],
      settings: completed.settings,
      given: sources.given,
      sourceOf: sources.sourceOf,
    };
  }
  if (validationErrors.length > 0 || first === undefined) return invalidSettings(first?.error ?? "", lines, log);
  return exitWith({
    exitCode: 1,
    log,
    lines: [...lines, { level: "fatal", message: "discovery failed", fields: first }],
  });
}

function additionalErrorLine(fields: SettingError): LogLine {
  return { level: "warn", message: "another setting is wrong, too", fields };
}

/** Merges the given settings over the defaults, and adjusts the two defaults that depend on other settings. */
function withDefaults(given: GivenSettings, isFromFile: boolean): Settings {
  const settings: Settings = { ...defaultSettings(), ...Object.fromEntries(given) };
  const hasNoAdvertised = !isFromFile && given.has("listen-client-urls") && !given.has("advertise-client-urls");
  const isDiscovered =
    settings.join.length > 0 ||
    settings["discovery-srv"] !== "" ||
    settings["discovery-srv-name"] !== "" ||
    settings["discovery-endpoints"].length > 0;
  return {
    ...settings,
    ...(hasNoAdvertised ? { "advertise-client-urls": [] } : {}),
    ...(isDiscovered && !given.has("initial-cluster") ? { "initial-cluster": "" } : {}),
  };
}

/** Fills in what follows from other settings: addresses to advertise, the cluster of one, the data directory. */
function withDerivedSettings(
  settings: Settings,
  defaultHost: string | undefined,
): { settings: Settings; lines: readonly LogLine[] } {
  const lines: LogLine[] = [];
  const defaults = defaultSettings();
  const peers = advertised(settings, defaults, "initial-advertise-peer-urls", "listen-peer-urls", defaultHost);
  const clients = advertised(settings, defaults, "advertise-client-urls", "listen-client-urls", defaultHost);
  if (peers !== settings["initial-advertise-peer-urls"] || clients !== settings["advertise-client-urls"]) {
    lines.push({ level: "info", message: "detected default host for advertise", fields: { host: defaultHost } });
  }
  const keepsInitialCluster =
    settings.name === "default" || settings["initial-cluster"] !== defaults["initial-cluster"];
  const dataDir = settings["data-dir"] === "" ? `${settings.name}.etcd` : settings["data-dir"];
  if (settings["data-dir"] === "") {
    lines.push({ level: "warn", message: "'data-dir' was empty; using default", fields: { "data-dir": dataDir } });
  }
  return {
    settings: {
      ...settings,
      "initial-advertise-peer-urls": peers,
      "advertise-client-urls": clients,
      "initial-cluster": keepsInitialCluster ? settings["initial-cluster"] : singleMemberCluster(settings.name, peers),
      "data-dir": dataDir,
    },
    lines,
  };
}

/** Advertises the host of the default route when the default is advertised and every address is listened on. */
function advertised(
  settings: Settings,
  defaults: Settings,
  name: "initial-advertise-peer-urls" | "advertise-client-urls",
  listen: "listen-peer-urls" | "listen-client-urls",
  defaultHost: string | undefined,
): readonly MemberUrl[] {
  const urls = settings[name];
  const [first] = settings[listen];
  const isDefault = urls.length === 1 && urls[0]?.text === defaults[name][0]?.text;
  if (defaultHost === undefined || !isDefault || first?.host !== "0.0.0.0") return urls;
  const parsed = parseUrls([`${urls[0]?.scheme}://${defaultHost}:${first.port}`]);
  return parsed.kind === "urls" ? parsed.urls : urls;
}
