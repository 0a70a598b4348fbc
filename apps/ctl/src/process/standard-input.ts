import { isUtf8 } from "node:buffer";
import { readSync } from "node:fs";
import { isatty } from "node:tty";
import { argumentText } from "../cli/argument-bytes.js";
import type { InputStream } from "../process-io.js";

/** The polling interval for a non-blocking input that has no data. */
const pollMs = 10;

/** Standard input, which is read only on demand. */
export function standardInput(): InputStream {
  return {
    get isTerminal() {
      return isatty(0);
    },
    async all() {
      const chunks: Buffer[] = [];
      for await (const chunk of readChunks()) chunks.push(chunk);
      return Buffer.concat(chunks);
    },
    lines: (options) => linesOf(options?.isUnbuffered === true ? singleBytes() : readChunks()),
  };
}

async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string, void> {
  const parts: Buffer[] = [];
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf("\n"); end >= 0; end = chunk.indexOf("\n", start)) {
      yield textOf([...parts.splice(0), chunk.subarray(start, end + 1)]);
      start = end + 1;
    }
    if (start < chunk.length) parts.push(chunk.subarray(start));
  }
  if (parts.length > 0) yield textOf(parts);
}

/** Bytes that are not UTF-8 are kept, as in arguments: they may be part of a key or a value. */
function textOf(parts: readonly Buffer[]): string {
  const bytes = Buffer.concat(parts);
  return isUtf8(bytes) ? bytes.toString() : argumentText(bytes);
}

/**
 * Reads standard input one byte at a time, so that nothing after a password is consumed. The remaining input belongs to
 * this command or to the next one in a script.
 */
export async function* singleBytes(): AsyncGenerator<Buffer, void> {
  for (;;) {
    const byte = Buffer.alloc(1);
    try {
      if (readSync(0, byte, 0, 1, null) === 0) return;
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : undefined;
      if (code === "EISDIR") return;
      if (code !== "EAGAIN" && code !== "EINTR") throw error;
      await new Promise((resolve) => setTimeout(resolve, pollMs));
      continue;
    }
    yield byte;
  }
}

/** Treats a directory on standard input as empty, as Node and Go do. Bun would throw. */
export async function* readChunks(): AsyncGenerator<Buffer, void> {
  try {
    for await (const chunk of process.stdin) yield chunk as Buffer;
  } catch (error) {
    if (!(error instanceof Error && "code" in error && error.code === "EISDIR")) throw error;
  }
}
