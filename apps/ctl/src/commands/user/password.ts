import { readLine } from "../../cli/read-line.js";
import type { ProcessIo } from "../../process-io.js";
import { badArguments } from "../message-forms.js";

/**
 * Reads a user's new password, by prompting twice or from one line of standard input.
 * @throws CommandFailure, exit code 128, if `checkedPassword` rejects it or the two inputs differ.
 */
export async function readPassword(
  user: string,
  options: { readonly isInteractive: boolean },
  io: ProcessIo,
): Promise<string> {
  if (!options.isInteractive) return checkedPassword(await readLine(io.stdin));
  const first = checkedPassword(await io.prompt(`Password of ${user}: `, { isSecret: true }));
  const second = await io.prompt(`Type password of ${user} again for confirmation: `, { isSecret: true });
  if (first !== second) throw badArguments("given passwords are different");
  return first;
}

/** @throws CommandFailure, exit code 128, for a new password that is missing or cannot be stored as it was given. */
export function checkedPassword(password: string): string {
  if (password.trim() === "") throw badArguments("empty password");
  // U+FFFD means that Node has replaced invalid UTF-8 whose original bytes were unavailable. NUL suggests UTF-16.
  if (!password.isWellFormed() || /[\ufffd\0]/.test(password)) throw badArguments("the password is not UTF-8 text");
  return password;
}
