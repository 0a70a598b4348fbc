import type { LogLine } from "../config/log-line.js";

/** A failed start: the lines to log, the text for stderr, and the exit code. */
export type StartFailure = Readonly<{ kind: "failure"; exitCode: number; stderr: string; lines: readonly LogLine[] }>;

/** Carries a failure out of a step that can only throw. */
export class StartFailureError extends Error {
  readonly failure: StartFailure;

  constructor(failure: StartFailure) {
    super(String(failure.lines.at(-1)?.fields?.error ?? failure.lines.at(-1)?.message));
    this.failure = failure;
  }
}

/** The daemon's exit codes. After a signal there is none, because the signal is raised again. */
export const exitCodes = {
  /** Done, or removed from the cluster. */
  ok: 0,
  /** A problem with the configuration, a directory, a listener or the bootstrap. */
  start: 1,
  /** A mistake in a flag, or a broken invariant. */
  panic: 2,
} as const;

/** Adds advice for the operator to the last line of a failure. The line's message and error remain etcd's. */
export function withAdvice(failure: StartFailure, advice: string): StartFailure {
  const last = failure.lines.length - 1;
  const lines = failure.lines.map((line, at) => (at === last ? { ...line, fields: { ...line.fields, advice } } : line));
  return { ...failure, lines };
}

/**
 * A failure that ends with etcd's fatal line "discovery failed". etcd logs that for any cause, and programs look for
 * it.
 */
export function discoveryFailed(error: string, earlierLines: readonly LogLine[] = []): StartFailure {
  const last: LogLine = { level: "fatal", message: "discovery failed", fields: { error } };
  return { kind: "failure", exitCode: exitCodes.start, stderr: "", lines: [...earlierLines, last] };
}

/** A failure of the member's own state: its directories, its log, its database, its cluster. */
export function bootstrapFailed(error: string, earlierLines: readonly LogLine[] = []): StartFailure {
  return discoveryFailed(error, [...earlierLines, { level: "error", message: "bootstrap failed", fields: { error } }]);
}

/** A failure of v3 discovery. etcd logs these messages for any cause, and the real one is in `error`. */
export function registryFailed(error: string, logFields: LogLine["fields"]): StartFailure {
  const lines: readonly LogLine[] = [
    { level: "error", message: "discovery failed to join cluster", fields: { ...logFields, error } },
    {
      level: "warn",
      message: "failed to bootstrap; discovery token was already used",
      fields: { ...logFields, error },
    },
    { level: "warn", message: "do not reuse discovery token; generate a new one to bootstrap a cluster" },
  ];
  const advice =
    "Check that --discovery-endpoints are reachable, and that the token has its size key and a free place. A token bootstraps one cluster, once.";
  return withAdvice({ kind: "failure", exitCode: exitCodes.start, stderr: "", lines }, advice);
}

/** A failure that is fatal under a message of its own. */
export function fatal(
  message: string,
  fields?: LogLine["fields"],
  earlierLines: readonly LogLine[] = [],
): StartFailure {
  const line: LogLine = fields === undefined ? { level: "fatal", message } : { level: "fatal", message, fields };
  return { kind: "failure", exitCode: exitCodes.start, stderr: "", lines: [...earlierLines, line] };
}

/** A failure for which etcd panics. */
export function panic(
  message: string,
  fields?: LogLine["fields"],
  earlierLines: readonly LogLine[] = [],
): StartFailure {
  const line: LogLine = fields === undefined ? { level: "panic", message } : { level: "panic", message, fields };
  return { kind: "failure", exitCode: exitCodes.panic, stderr: `panic: ${message}\n`, lines: [...earlierLines, line] };
}
