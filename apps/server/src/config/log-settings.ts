import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { LogFormat, LogLevel } from "@quorate/telemetry";
import { logLevels, type LogRotation } from "@quorate/telemetry/internal";
import { parseLogRotation } from "./log-rotation.js";
import type { Settings } from "./settings.js";

/** How a member logs. */
export type LogSettings = Readonly<{
  level: LogLevel;
  format: LogFormat;
  outputs: readonly string[];
  /** Absent: log files grow for ever. */
  rotation?: LogRotation;
}>;

export type AuditSettings = Readonly<{ path: string; rotation: LogRotation }>;

/** The log settings that apply until the configuration has been read. */
export const defaultLogSettings: LogSettings = { level: "info", format: "json", outputs: ["default"] };

/** The log settings, or their error. As in etcd, an unknown level is a panic. */
export type ParsedLogSettings =
  | { kind: "log"; log: LogSettings }
  | { kind: "invalid"; error: string }
  | { kind: "panic"; text: string; advice: string };

/** Any client can add to the audit log, so without a limit it could fill the disk, and stop the writes of all others. */
const auditFilesMax = 10;
const rotationError = "--log-outputs requires a single file path when --log-rotate-config-json is defined";
/** The values of `--log-outputs` that are not files. */
export const logStreams: readonly string[] = ["default", "stderr", "stdout", "systemd/journal"];

/** Checks the log settings, in the order of etcd. */
export function parseLogSettings(settings: Settings): ParsedLogSettings {
  const outputs = settings["log-outputs"];
  if (settings.logger !== "zap") {
    return { kind: "invalid", error: `unknown logger option ${JSON.stringify(settings.logger)}` };
  }
  if (outputs.length > 1 && outputs.includes("default")) {
    return { kind: "invalid", error: 'multi logoutput for "default" is not supported yet' };
  }
  const rotation = settings["enable-log-rotation"] ? readRotation(settings) : undefined;
  if (typeof rotation === "string") return { kind: "invalid", error: rotation };
  const level = parseLevel(settings["log-level"]);
  if (level === undefined)
    return {
      kind: "panic",
      text: `unrecognized level: ${JSON.stringify(settings["log-level"])}`,
      advice: `Set --log-level to one of ${logLevels.join(", ")}.`,
    };
  const format = settings["log-format"] || "json";
  if (format !== "json" && format !== "console") {
    return { kind: "invalid", error: `unknown log format: ${format}, supported values json, console` };
  }
  const paths = outputs.map(withoutFileScheme);
  const wrong = outputs[paths.indexOf(undefined)];
  if (wrong !== undefined) {
    const reason = "a file URL must have the form file:///path, without a host, a query or a fragment";
    return { kind: "invalid", error: `open sink ${JSON.stringify(wrong)}: ${reason}` };
  }
  const log = { level, format, outputs: paths.length === 0 ? ["default"] : (paths as string[]) } as const;
  return { kind: "log", log: rotation === undefined ? log : { ...log, rotation } };
}

export function parseLevel(name: string): LogLevel | undefined {
  const lower = name === "" ? "info" : name.toLowerCase();
  return lower === "warning" ? "warn" : logLevels.find((level) => level === lower);
}

/** Converts a `file:` URL to its path, and leaves any other output as it is. @returns undefined for an invalid URL. */
function withoutFileScheme(output: string): string | undefined {
  if (!/^file:\//i.test(output)) return output;
  try {
    return /[?#]/.test(output) ? undefined : fileURLToPath(output);
  } catch {
    return undefined;
  }
}

/** @returns an error message if the rotation settings are invalid. */
function readRotation(settings: Settings): LogRotation | string {
  const outputs = settings["log-outputs"];
  const files = outputs.filter((output) => !logStreams.includes(output));
  const hasNoFile = outputs.length === 1 && files.length === 0 && settings["audit-log"] === "";
  if (files.length > 1 || hasNoFile) return rotationError;
  return parseLogRotation(settings["log-rotation-config-json"]);
}

export function findAuditProblem(settings: Settings): string | undefined {
  const path = settings["audit-log"];
  if (path === "") return undefined;
  if (logStreams.includes(path)) return `--audit-log must be the path of a file, and not ${JSON.stringify(path)}`;
  if (settings["log-outputs"].some((output) => resolve(withoutFileScheme(output) ?? output) === resolve(path)))
    return "--audit-log and --log-outputs must name different files";
  const rotation = parseLogRotation(settings["log-rotation-config-json"]);
  return typeof rotation === "string" ? rotation : undefined;
}

/** Call it only for settings that `findAuditProblem` accepts. */
export function auditSettingsOf(settings: Settings): AuditSettings | undefined {
  const path = settings["audit-log"];
  if (path === "") return undefined;
  const rotation = parseLogRotation(settings["log-rotation-config-json"]) as LogRotation;
  const isUnlimited = rotation.filesMax === 0 && rotation.daysMax === 0;
  return { path, rotation: isUnlimited ? { ...rotation, filesMax: auditFilesMax } : rotation };
}
