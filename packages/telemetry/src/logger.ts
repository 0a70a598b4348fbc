import { checkType, type LogFields, type Logger } from "@quorate/common";
import { checkOneOf, invalidArgument, parseJsonText } from "@quorate/common/internal";
import { hideUrlPasswords } from "./url-passwords.js";
import { pino } from "pino";
import { callerOf } from "./log-caller.js";
import type { LineFacts } from "./journal-entry.js";
import { type LogOutput, type LogOutputPorts, openLogOutputs } from "./log-output.js";
import { type LogLevel, logLevels } from "./log-level.js";
import { LogSampler } from "./log-sampler.js";
import { logTime } from "./log-time.js";
import type { LogRotation } from "./rotated-files.js";

export type LogFormat = "json" | "console";

/** The level, format and destinations of a log. */
export type LoggerOptions = Readonly<{
  level: LogLevel;
  format: LogFormat;
  /** As in `--log-outputs`; or an open output, which the logger then does not close. */
  outputs: readonly string[] | LogOutput;
  /** The rotation of log files. Without it they grow without limit. */
  rotation?: LogRotation | undefined;
}>;

/** The logger of an app. Packages see only `Logger`. */
export interface AppLogger extends Logger {
  /** The lowest level that is written. It is shared with all `named` loggers. */
  level: LogLevel;
  /** A broken invariant: the process is about to end with exit code 2. */
  panic(message: string, fields?: LogFields): void;
  /**
   * Logs at a level that is chosen at run time. If `fields` is a function, it is called only if the line is written.
   * The line has no `stacktrace`, because its cause is not at the place that writes it.
   */
  write(level: LogLevel, message: string, fields?: LogFields | (() => LogFields)): void;
  /** Writes a line that a logger of another thread has made with the same options. */
  relay(line: string, metadata: LineFacts | undefined): void;
  /** The same outputs, with `logger: name` on each line. */
  named(name: string): AppLogger;
  /** Closes the files. Nothing may be logged afterwards. */
  close(): void;
}

/** Milliseconds since the epoch, with fractions. */
type WallClock = { wallMs(): number };

const realClock: WallClock = { wallMs: () => performance.timeOrigin + performance.now() };

/**
 * A logger that writes lines as etcd does: `level`, `ts`, `logger`, `caller`, `msg`, the fields, and from `error` on `stacktrace`. Lines are handed to
 * the system before the call returns. Repeated messages are sampled, except `panic` and `fatal`.
 * @throws LogOutputError when an output cannot be opened.
 */
export function createLogger(options: LoggerOptions, ports: LogOutputPorts = {}): AppLogger {
  checkType(options, "options", "object");
  checkOneOf(options.level, "options.level", logLevels);
  if (typeof options.outputs !== "object")
    invalidArgument("options.outputs", 'a list, such as ["stderr"]', options.outputs);
  const clock = ports.clock ?? realClock;
  const { outputs } = options;
  const output = "write" in outputs ? outputs : openLogOutputs(outputs, options.rotation, { ...ports, clock });
  // Whether this logger has opened the output, and so has to close it.
  const isOwn = !("write" in outputs);
  /** The metadata of the line being written. pino calls `stream.write` synchronously, so one variable suffices. */
  let metadata: LineFacts | undefined;
  const formatLine = options.format === "console" ? consoleLine : (line: string) => line;
  const stream = { write: (line: string) => output.write(formatLine(hideUrlPasswords(line)), metadata) };
  const values = Object.fromEntries(logLevels.map((level, index) => [level, (index + 1) * 10]));
  // pino serializes each record as a line of JSON, and writes it to `stream`.
  const lines = pino(
    {
      level: logLevels[0],
      customLevels: values,
      useOnlyCustomLevels: true,
      base: null,
      errorKey: "quorate-no-error-object",
      timestamp: () => `,"ts":"${logTime(clock.wallMs())}"`,
      formatters: { level: (level) => ({ level }) },
    },
    stream,
  );
  const sampler = new LogSampler();
  let threshold = logLevels.indexOf(options.level);
  const log = (
    level: LogLevel,
    name: string | undefined,
    loggingFunction: (...values: never[]) => void,
    message: string,
    fields: LogFields | (() => LogFields) | undefined,
    withStack = logLevels.indexOf(level) >= logLevels.indexOf("error"),
  ): void => {
    const rank = logLevels.indexOf(level);
    if (rank < threshold) return;
    if (rank < logLevels.indexOf("panic") && !sampler.admits(level, message, clock.wallMs())) return;
    const caller = callerOf(loggingFunction, { withStack });
    metadata = { level, caller: caller.location };
    lines[level as "info"]({
      ...(name === undefined ? {} : { logger: name }),
      caller: caller.location,
      msg: message,
      ...(fields === undefined ? {} : plainFields(typeof fields === "function" ? fields() : fields)),
      ...(caller.stack === "" ? {} : { stacktrace: caller.stack }),
    });
    const lost = output.takeLostLines?.() ?? 0;
    if (lost > 0) log("warn", undefined, loggingFunction, "lines of the log could not be written", { lines: lost });
  };
  const named = (name: string | undefined): AppLogger => {
    const logger: AppLogger = {
      get level() {
        return logLevels[threshold] as LogLevel;
      },
      set level(level) {
        checkOneOf(level, "level", logLevels);
        threshold = logLevels.indexOf(level);
      },
      debug: (message, fields) => log("debug", name, logger.debug, message, fields),
      info: (message, fields) => log("info", name, logger.info, message, fields),
      warn: (message, fields) => log("warn", name, logger.warn, message, fields),
      error: (message, fields) => log("error", name, logger.error, message, fields),
      panic: (message, fields) => log("panic", name, logger.panic, message, fields),
      fatal: (message, fields) => log("fatal", name, logger.fatal, message, fields),
      write: (level, message, fields) => log(level, name, logger.write, message, fields, false),
      relay: (line, lineMetadata) => output.write(line, lineMetadata),
      named: (child) => named(name === undefined ? child : `${name}.${child}`),
      close: () => {
        if (isOwn) output.close();
      },
    };
    return logger;
  };
  return named(undefined);
}

/** Converts fields for JSON: an error to its message, a bigint ID to hexadecimal, and bytes to their length. */
function plainFields(fields: LogFields): LogFields {
  const plain: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(fields)) {
    if (typeof value === "bigint") plain[key] = BigInt.asUintN(64, value).toString(16);
    else if (value instanceof Error) plain[key] = value.message;
    else if (value instanceof Uint8Array) plain[key] = `<${value.length} bytes>`;
    else plain[key] = value;
  }
  return plain;
}

const columnKeys = ["ts", "level", "logger", "caller", "msg"];

/** Converts a JSON line to the `console` format: tab-separated standard columns, the fields as an object, the stack. */
function consoleLine(line: string): string {
  const record = parseJsonText(line) as Readonly<Record<string, unknown>>;
  const columns = columnKeys.filter((key) => record[key] !== undefined).map((key) => String(record[key]));
  const fields = Object.entries(record).filter(([key]) => !columnKeys.includes(key) && key !== "stacktrace");
  if (fields.length > 0) {
    columns.push(`{${fields.map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}`).join(", ")}}`);
  }
  const stack = typeof record.stacktrace === "string" ? `\n${record.stacktrace}` : "";
  return `${columns.join("\t")}${stack}\n`;
}
