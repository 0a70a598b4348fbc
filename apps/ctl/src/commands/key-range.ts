import { prefixEnd } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { argumentBytes } from "../cli/argument-bytes.js";

/** A key range as it appears in requests: [key, range_end). */
export type WireRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** As a range end, this means "unbounded". As a key, it is the smallest possible one. */
const zeroByte = Uint8Array.of(0);

/** The --prefix and --from-key flags. */
export type RangeFlags = { readonly prefix: boolean; readonly fromKey: boolean };

/** @throws CommandFailure, exit code 128, if both flags are set. */
export function checkRangeFlags(flags: RangeFlags): void {
  if (!flags.prefix || !flags.fromKey) return;
  const message = "`--prefix` and `--from-key` cannot be set at the same time, choose one";
  throw new CommandFailure(ExitCode.BadArguments, message);
}

/**
 * Builds a range from the arguments. @throws CommandFailure, exit code 128, for a range end together with either flag.
 */
export function readRange(args: readonly string[], flags: RangeFlags): WireRange {
  const [first = "", end] = args;
  if (end !== undefined && (flags.prefix || flags.fromKey)) {
    const message = "too many arguments, only accept one argument when `--prefix` or `--from-key` is set";
    throw new CommandFailure(ExitCode.BadArguments, message);
  }
  const key = argumentBytes(first);
  if (flags.fromKey || (flags.prefix && key.length === 0)) {
    return { key: key.length === 0 ? zeroByte : key, rangeEnd: zeroByte };
  }
  if (flags.prefix) return { key, rangeEnd: prefixEnd(key) };
  return { key, rangeEnd: end === undefined ? new Uint8Array() : argumentBytes(end) };
}
