// `quorate validate`: checks a configuration with the code of a start, and shows the effective settings.
import { messageOf } from "@quorate/common/internal";
import { hideUrlPasswords } from "@quorate/telemetry/internal";
import { fileError, type ReadFile } from "../../config/config-file.js";
import { variableOf } from "../../config/environment.js";
import { type AcceptedName, acceptedNames } from "../../config/former-settings.js";
import type { LogLine } from "../../config/log-line.js";
import { type GivenSettings, parseFlags } from "../../config/parse-flags.js";
import { type ConfigExit, type ConfigInput, readSettings } from "../../config/read-config.js";
import { displayName } from "../../config/translate-former.js";
import { usageText } from "../../config/usage.js";
import type { ProcessContext } from "../process/daemon.js";
import { checkHost, type HostServices } from "./check-host.js";
import { parseEnvironmentFile } from "./environment-file.js";
import type { Assignment, Findings } from "@quorate/deployment";
import { findLostFlags } from "./lost-flags.js";
import { findLostKeys } from "./lost-keys.js";
import { settingsTable } from "./settings-table.js";

/** `argv` begins with the subcommand. The variables of the files are written into `environment`, where libraries read them. */
export type ValidateContext = ConfigInput &
  HostServices &
  Pick<ProcessContext, "writeOut" | "writeError"> &
  Readonly<{ environment: Record<string, string | undefined> }>;

const usage = `Usage: quorate validate [--environment-file FILE]... [--all] [flags]

Checks a member's settings, and the files that they name, without starting it. It can run beside the member.
The exit code is 0 if they are valid, and otherwise 1.

  --environment-file FILE
    Read variables as systemd's EnvironmentFile= does, instead of the ETCD_* variables of this shell.
  --all
    Also show the settings that have their defaults.
  flags
    The member's own flags, such as --config-file. See quorate --help.
`;

/** @returns the exit code. */
export async function runValidate(given: ValidateContext): Promise<number> {
  const context = { ...given, readFile: readingOnce(given.readFile) };
  const { argv, files, showsDefaults } = splitArguments(context.argv.slice(1));
  const flags = parseFlags(argv);
  if (flags.kind === "help") {
    context.writeOut(usage);
    return 0;
  }
  const findings: Findings = { errors: [], warnings: [] };
  const fileOfVariable = loadEnvironment(context, files, findings);
  const givenFlags = flags.kind === "flags" ? flags.given : new Map<AcceptedName, unknown>();
  const configFile = String(givenFlags.get("config-file") || context.environment.ETCD_CONFIG_FILE || "");
  if (flags.kind === "flags") add(findings, findLostFlags(flags.written), "");
  if (configFile === "") removeEmptyVariables(givenFlags, context, findings);
  else checkConfigFile(configFile, [...givenFlags.keys()], context, findings);
  // A value that has swallowed another setting would cause misleading errors, and may hold a secret.
  const result = findings.errors.length > 0 ? undefined : readSettings({ ...context, argv });
  if (result?.kind === "exit") reportExit(result, findings);
  if (result?.kind === "run") {
    const describe = (name: AcceptedName): string => {
      const source = result.sourceOf(name);
      const file = { file: configFile, variable: fileOfVariable.get(variableOf(name)), flag: undefined }[source];
      return `${file ?? source}: ${displayName(name, source)}`;
    };
    context.writeOut(settingsTable(result, { showsDefaults, describe }));
    const hostLines = await checkHost(result.config, context).catch((error: unknown): LogLine[] => [
      { level: "fatal", message: messageOf(error) },
    ]);
    report([...result.lines, ...hostLines], findings);
  }
  for (const warning of findings.warnings) context.writeError(hideUrlPasswords(`warning: ${warning}\n`));
  for (const error of findings.errors) context.writeError(hideUrlPasswords(`error: ${error}\n`));
  if (findings.errors.length > 0) return 1;
  context.writeOut("The configuration is valid.\n");
  return 0;
}

/** The configuration file is needed twice, and may be a pipe. */
function readingOnce(readFile: ReadFile): ReadFile {
  const contents = new Map<string, Uint8Array>();
  return (path) => {
    const bytes = contents.get(path) ?? readFile(path);
    contents.set(path, bytes);
    return bytes;
  };
}

/** Separates the options of the command from the member's flags. */
function splitArguments(words: readonly string[]): { argv: string[]; files: string[]; showsDefaults: boolean } {
  const result = { argv: [] as string[], files: [] as string[], showsDefaults: false };
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const file = /^--?environment-file(?:=(.*))?$/s.exec(word);
    if (file !== null) result.files.push(file[1] ?? rest.shift() ?? "");
    else if (word === "--all") result.showsDefaults = true;
    else result.argv.push(word);
  }
  return result;
}

/** Later files override earlier ones. @returns the file from which each variable comes. */
function loadEnvironment(
  { environment, readFile }: ValidateContext,
  files: readonly string[],
  findings: Findings,
): ReadonlyMap<string, string> {
  const last = new Map<string, Assignment & Readonly<{ path: string }>>();
  // A service does not inherit the variables of the operator's shell.
  for (const name of Object.keys(environment))
    if (files.length > 0 && name.startsWith("ETCD_")) delete environment[name];
  for (const path of files) {
    let bytes: Uint8Array;
    try {
      bytes = readFile(path);
    } catch (error) {
      findings.errors.push(`--environment-file: ${path === "" ? "the path is missing" : fileError(path, error)}`);
      continue;
    }
    const file = parseEnvironmentFile(bytes);
    add(findings, file, `${path}: `);
    if (file.assignments.length + file.errors.length === 0) findings.warnings.push(`${path} sets no variable`);
    for (const { name, value, line } of file.assignments) {
      const earlier = last.get(name);
      if (earlier !== undefined && earlier.value !== value && earlier.value !== "") {
        const by = `line ${line}${earlier.path === path ? "" : ` of ${path}`}`;
        findings.warnings.push(`${earlier.path}: line ${earlier.line}: ${name} is overridden by ${by}`);
      }
      environment[name] = value;
      last.set(name, { name, value, line, path });
    }
  }
  return new Map([...last].map(([name, { path }]) => [name, path]));
}

function add(findings: Findings, { errors, warnings }: Findings, prefix: string): void {
  for (const error of errors) findings.errors.push(prefix + error);
  for (const warning of warnings) findings.warnings.push(prefix + warning);
}

/** An empty variable counts as unset, but a start calls it unrecognized, as etcd does. Beside its flag it is an error. */
function removeEmptyVariables(flags: GivenSettings, { environment }: ValidateContext, findings: Findings): void {
  for (const name of acceptedNames) {
    const variable = variableOf(name);
    if (environment[variable] !== "" || flags.has(name)) continue;
    findings.warnings.push(`${variable} is empty, so the default applies`);
    delete environment[variable];
  }
}

function checkConfigFile(
  path: string,
  flags: readonly AcceptedName[],
  { environment, readFile }: ValidateContext,
  findings: Findings,
): void {
  const variables = Object.keys(environment).filter((name) => name.startsWith("ETCD_") && environment[name]);
  const used = ["--config-file", "--migrate-from-etcd", "ETCD_MIGRATE_FROM_ETCD"];
  if (environment.ETCD_CONFIG_FILE === path) used.push("ETCD_CONFIG_FILE");
  const ignored = [...flags.map((name) => `--${name}`), ...variables].filter((name) => !used.includes(name));
  if (ignored.length > 0) findings.warnings.push(`ignored beside a configuration file: ${ignored.join(", ")}`);
  let bytes: Uint8Array;
  try {
    bytes = readFile(path);
  } catch {
    return; // Reading the settings reports it.
  }
  add(findings, findLostKeys(bytes), `${path}: `);
}

/** A start ends with log lines, or with a text on stderr. */
function reportExit({ lines, stderr, advice, exitCode }: ConfigExit, findings: Findings): void {
  report(lines, findings);
  const texts = stderr
    .replace(usageText, "")
    .replace(/^panic: /, "")
    .split("\n")
    .filter(Boolean);
  findings.errors.push(...texts.map((text) => (advice === undefined ? text : `${text}. ${advice}`)));
  if (exitCode === 0) findings.errors.push("--version starts no member");
}

/** etcd's messages for a failed start, which say nothing about its cause. Some of them have the level `warn`. */
const failureMessages = ["discovery failed", "failed to verify flags", "another setting is wrong, too"];
/** These only repeat the error of another line. */
const repetitions = ["bootstrap failed", "advertise client URLs are not set", "failed to create token provider"];
/** A start logs this as etcd does, but one port for both protocols is no disadvantage here. */
const etcdOnlyWarning = "Running http and grpc server on single port.";

function report(lines: readonly LogLine[], findings: Findings): void {
  for (const { level, message, fields = {} } of lines) {
    const isInformation = level === "info" && !("did-you-mean" in fields);
    if (isInformation || repetitions.includes(message) || message.startsWith(etcdOnlyWarning)) continue;
    const { error, advice, ...details } = fields;
    const isFailure = failureMessages.includes(message);
    const cause = isFailure ? error : error === undefined ? message : `${message}: ${error}`;
    const listed = Object.entries(details).map(([name, value]) => `${name}: ${value}`);
    const text = `${cause}${listed.length > 0 ? ` (${listed.join(", ")})` : ""}${advice ? `. ${advice}` : ""}`;
    (isFailure || (level !== "warn" && level !== "info") ? findings.errors : findings.warnings).push(text);
  }
}
