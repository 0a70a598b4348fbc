import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";

/**
 * Rejects names and passwords that are not valid UTF-8. Encoding would replace the invalid bytes, so that a command
 * could act on another user, or another password could match.
 * @param fields the credentials, or a request of the Auth service.
 */
export function requireUtf8Fields(fields: object): void {
  for (const [field, value] of Object.entries(fields)) {
    if (typeof value !== "string" || value.isWellFormed()) continue;
    throw new CommandFailure(ExitCode.BadArguments, `the ${field} is not UTF-8 text`);
  }
}
