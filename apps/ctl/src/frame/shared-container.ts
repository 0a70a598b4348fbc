// A command that is run with `kubectl exec` shares the memory limit of a member, which the kernel would kill first.
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { World } from "../world.js";

const mebibyte = 1024 * 1024;
const advice = "Run the command in another container, or raise the memory limit.";

/** @throws CommandFailure unless the container has so much memory left. */
export function requireMemory(world: World, bytes: number): void {
  const missingBytes = bytes - (world.spareBytes?.() ?? Number.POSITIVE_INFINITY);
  if (missingBytes <= 0) return;
  throw new CommandFailure(
    ExitCode.Error,
    `this command could get the member in its container killed, because it needs ${Math.ceil(missingBytes / mebibyte)} MiB more than the memory limit leaves. Nothing was changed. ${advice}`,
  );
}

/** The largest response that fits. Decoding and printing one takes several times its size. */
export function responseBytesMax(world: World): number {
  return Math.max(Math.floor((world.spareBytes?.() ?? Number.POSITIVE_INFINITY) / 8), 2 * mebibyte);
}

/** What to add to an error message if the response did not fit. */
export function explainResponseLimit(world: World, message: string): string {
  const bytes = Number(/received message larger than max \((\d+)/.exec(message)?.[1] ?? 0);
  return bytes > 0 && bytes > responseBytesMax(world)
    ? `The response does not fit beside the member in this container. If the request was a write, it has been applied. ${advice}\n`
    : "";
}
