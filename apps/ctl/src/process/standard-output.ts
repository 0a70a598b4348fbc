import { writeSync } from "node:fs";
import { isatty } from "node:tty";
import { messageOf } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { ClosedPipe, type OutputStream } from "../process-io.js";

const waitMs = 5;

/** Standard output or standard error. Writes are synchronous, so a slow reader blocks this program. */
export function standardOutput(descriptor: 1 | 2): OutputStream {
  return {
    get isTerminal() {
      return isatty(descriptor);
    },
    get rows() {
      return (descriptor === 1 ? process.stdout : process.stderr).rows;
    },
    get columns() {
      return isatty(descriptor) ? (descriptor === 1 ? process.stdout : process.stderr).columns : undefined;
    },
    write(chunk) {
      const bytes = typeof chunk === "string" ? Buffer.from(chunk) : chunk;
      for (let at = 0; at < bytes.length;) at += writeSome(descriptor, bytes.subarray(at));
    },
  };
}

function writeSome(descriptor: number, bytes: Uint8Array): number {
  try {
    return writeSync(descriptor, bytes);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "EPIPE") throw new ClosedPipe("nobody reads the output any more", { cause: error });
    if (code !== "EAGAIN") {
      const reason = messageOf(error);
      throw new CommandFailure(ExitCode.Error, `cannot write the output: ${reason}`, { cause: error });
    }
    // The pipe is full, and another process has made it non-blocking. Sleep, and let the caller retry.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, waitMs);
    return 0;
  }
}
