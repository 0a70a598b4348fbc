import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { parseInt64, ValueError } from "../cli/go-values.js";

/**
 * Reads the id of a lease, in hexadecimal.
 * @param argumentName the name of the argument in the error message, such as "lease ID".
 * @throws CommandFailure, exit code 128
 */
export function parseLeaseId(text: string, argumentName: string): bigint {
  try {
    return parseInt64(text, 16);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw new CommandFailure(ExitCode.BadArguments, `bad ${argumentName} (${error.message}), expecting ID in Hex`);
  }
}
