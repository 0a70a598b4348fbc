// A command that is run with `kubectl exec` shares the memory limit of a member. If the limit were exceeded, Linux
// would kill the member first. These checks make the command fail instead. In other settings they have no effect.
import { collectGarbage } from "@quorate/common";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { OutputStream, ProcessIo } from "../process-io.js";

const mebibyte = 1024 * 1024;
const advice = "Run the command in another container, or raise the memory limit.";

/** @throws CommandFailure if the container has less than `bytes` of memory left. */
export function requireMemory(io: ProcessIo, bytes: number): void {
  const missingBytes = bytes - availableMemoryBytes(io);
  if (missingBytes <= 0) return;
  throw new CommandFailure(
    ExitCode.Error,
    `this command could get the member in its container killed, because it needs ${Math.ceil(missingBytes / mebibyte)} MiB more than the memory limit leaves. Nothing was changed. ${advice}`,
  );
}

/** The memory that is left in a container shared with a member, or infinity. */
export function availableMemoryBytes(io: ProcessIo): number {
  return io.availableMemoryBytes?.() ?? Number.POSITIVE_INFINITY;
}

/**
 * The largest response that fits into the container. One copy of it is in memory, and a reserve is left for the member
 * that sends it and for printing.
 */
export function responseBytesMax(io: ProcessIo): number {
  const spare = availableMemoryBytes(io);
  return Math.max(Math.floor(Math.max(spare - 24 * mebibyte, spare / 4)), 2 * mebibyte);
}

/** The message for a response that does not fit. */
export function responseTooLargeMessage(reason: string): string {
  return `${reason}\nThe response does not fit beside the member in this container. If the request was a write, it has been applied. ${advice}`;
}

/**
 * Returns a function that counts the bytes passing through this process, and returns false when no memory is left.
 * After each mebibyte it collects their buffers, which V8 would let accumulate, and checks the container's memory.
 */
export function memoryCheck(io: ProcessIo): (bytes: number) => boolean {
  let uncheckedBytes = 0;
  let isShared: boolean | undefined;
  return (bytes) => {
    uncheckedBytes += bytes;
    if (uncheckedBytes < mebibyte) return true;
    uncheckedBytes = 0;
    isShared ??= Number.isFinite(availableMemoryBytes(io));
    if (!isShared) return true;
    collectGarbage("young");
    if (availableMemoryBytes(io) >= 0) return true;
    collectGarbage("all-and-shrink");
    return availableMemoryBytes(io) >= 0;
  };
}

/** Writes to standard output while memory is left. A file in tmpfs, or a program that reads the output, may be using it up. */
export function checkedOutput(io: ProcessIo): OutputStream["write"] {
  const hasMemory = memoryCheck(io);
  return (chunk) => {
    if (!hasMemory(chunk.length)) {
      const message = `the output is incomplete, because the rest does not fit beside the member in this container. ${advice}`;
      throw new CommandFailure(ExitCode.Error, message);
    }
    io.stdout.write(chunk);
  };
}
