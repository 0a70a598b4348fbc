import { fileURLToPath } from "node:url";

const stackDepth = 24;
const framePattern = /^\s*at (?:(?:async )?(.*?) \()?(?:(file:\/\/[^)]+|[^()\s]+)):(\d+):\d+\)?$/;

/** Where a log line comes from. */
export type LogCaller = Readonly<{
  /** `<package directory>/<file>:<line>`, or empty if it is unknown. */
  location: string;
  /** The stack in Go's format, with a function line and a location line per frame. Empty unless `withStack` is set. */
  stack: string;
}>;

/**
 * Finds the source location of a log call from the stack.
 * @param loggingFunction the logging function. Its frame, and those of the functions that it called, are omitted.
 */
export function callerOf(loggingFunction: (...values: never[]) => void, options: { withStack: boolean }): LogCaller {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = options.withStack ? stackDepth : 1;
  const holder: { stack?: string } = {};
  Error.captureStackTrace(holder, loggingFunction);
  Error.stackTraceLimit = limit;
  const frames = (holder.stack ?? "").split("\n").slice(1).map(parseFrame);
  const first = frames.find((one) => one !== undefined);
  return {
    location: first === undefined ? "" : `${shortPath(first.path)}:${first.line}`,
    stack: options.withStack ? frames.map(stackText).filter(Boolean).join("\n") : "",
  };
}

type Frame = Readonly<{ name: string; path: string; line: string }>;

function parseFrame(text: string): Frame | undefined {
  const found = framePattern.exec(text);
  if (found === null) return undefined;
  const [, name = "", location = "", line = ""] = found;
  return {
    name: name === "" ? "main" : name,
    path: location.startsWith("file://") ? fileURLToPath(location) : location,
    line,
  };
}

function stackText(one: Frame | undefined): string {
  return one === undefined ? "" : `${one.name}\n\t${one.path}:${one.line}`;
}

/** The directory of the package and the file: `wal/segment.ts` for `.../packages/wal/src/segment.ts`. */
function shortPath(path: string): string {
  const parts = path.split("/").filter((part) => part !== "dist" && part !== "src");
  const root = Math.max(parts.lastIndexOf("packages"), parts.lastIndexOf("apps"));
  return (root >= 0 ? parts.slice(root + 1) : parts.slice(-2)).join("/");
}
