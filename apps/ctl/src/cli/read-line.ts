import type { InputStream } from "../process-io.js";

/** The next line of the input, without its line break or a byte order mark; empty at the end. It consumes nothing else. */
export async function readLine(stdin: InputStream): Promise<string> {
  for await (const line of stdin.lines({ isUnbuffered: true })) return line.replace(/^\ufeff|\r?\n?$/g, "");
  return "";
}
