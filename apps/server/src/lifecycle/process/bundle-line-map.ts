import { fileURLToPath } from "node:url";

/**
 * Maps the lines of a bundled file to their sources. The build writes it beside the file. `runs` has three numbers for
 * each run of consecutive lines: its first line in the bundle, an index into `sources`, and its first line there. Index
 * -1 marks code that the bundler has generated.
 */
export type LineMap = Readonly<{ sources: readonly string[]; runs: ArrayLike<number> }>;

/** @param line 1-based. @returns the source position of a bundled line, or undefined for generated code. */
export function originalPosition(lineMap: LineMap, line: number): { source: string; line: number } | undefined {
  const { sources, runs } = lineMap;
  let low = 0;
  let high = runs.length / 3;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((runs[middle * 3] ?? 0) <= line) low = middle + 1;
    else high = middle;
  }
  const run = (low - 1) * 3;
  const source = sources[runs[run + 1] ?? -1];
  return source === undefined ? undefined : { source, line: (runs[run + 2] ?? 0) + line - (runs[run] ?? 0) };
}

/** Matches `file.js:line:column` in a stack frame. */
const position = /^([^\s()/]+\.js):(\d+):(\d+)/;

/**
 * Makes stack traces show source files instead of bundled ones. Node's source maps would cost 0.2 s and 30 MB at each
 * start, whereas this reads a small table, and only when a stack is formatted.
 * @param directory the bundle's directory, as a URL with a trailing slash.
 * @param read returns the line map of a bundled file, or undefined if it has none.
 */
export function installStackTraceMapper(directory: string, read: (file: string) => LineMap | undefined): void {
  const tables = new Map<string, LineMap | undefined>();
  const tableOf = (file: string): LineMap | undefined => {
    if (!tables.has(file)) tables.set(file, read(file));
    return tables.get(file);
  };
  const folders = [directory, fileURLToPath(directory)]; // modules are named by their URL, scripts by their path
  const mapCallSite = (site: string): string => {
    for (const folder of folders) {
      const at = site.indexOf(folder);
      const [matched = "", file = "", line, column] =
        (at < 0 ? null : position.exec(site.slice(at + folder.length))) ?? [];
      const lineMap = file === "" ? undefined : tableOf(file);
      const found = lineMap === undefined ? undefined : originalPosition(lineMap, Number(line));
      if (found === undefined) continue;
      const source = `${new URL(found.source, directory).href}:${found.line}:${column}`;
      return `${site.slice(0, at)}${source}${site.slice(at + folder.length + matched.length)}`;
    }
    return site;
  };
  Error.prepareStackTrace = (error, sites) =>
    [stackHeaderOf(error), ...sites.map((site) => `    at ${mapCallSite(`${site}`)}`)].join("\n");
}

/** The first line of a stack, as V8 formats it. The value may be any object, whose conversion can throw. */
function stackHeaderOf(error: unknown): string {
  try {
    return Error.prototype.toString.call(error);
  } catch {
    return "Error";
  }
}

/**
 * Parses the table beside a bundled file, which stores each run as its difference from the previous one. A broken or
 * absent table leaves traces as they are.
 */
export function parseLineMap(bytes: Uint8Array | undefined): LineMap | undefined {
  try {
    const { sources, runs } = JSON.parse(new TextDecoder().decode(bytes?.slice())) as LineMap & { runs: number[] };
    for (let at = 3; at < runs.length; at++) runs[at] = (runs[at] as number) + (runs[at - 3] as number);
    // Each log line names its caller, so the tables stay in memory. An array would take twice as much.
    return { sources, runs: Int32Array.from(runs) };
  } catch {
    return undefined;
  }
}
