import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";

/**
 * Refuses names and passwords that are not UTF-8. Encoding would replace their stray bytes, so that a command would act
 * on another user, or another password would match.
 * @param fields of credentials, or of a request about users and roles.
 */
export function checkAuthText(fields: object): void {
  for (const [field, value] of Object.entries(fields)) {
    if (typeof value !== "string" || value.isWellFormed()) continue;
    throw new CommandFailure(ExitCode.BadArguments, `the ${field} is not UTF-8 text`);
  }
}
