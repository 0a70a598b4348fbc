const names: Readonly<Record<string, string>> = {
  " ": "a space",
  "\t": "a tab",
  "\n": "a line end",
  "\r": "a line end",
  "\u00a0": "a no-break space",
  '"': 'the character "',
  "'": "the character '",
};

/**
 * Points out an easily overlooked character at either end of a value. Environment files and shells often leave spaces
 * and quotes.
 * @returns a remark to append to an error message, or an empty string.
 */
export function strayCharacter(text: string): string {
  const first = names[text.at(0) ?? ""];
  if (first !== undefined) return ` (the value begins with ${first})`;
  const last = names[text.at(-1) ?? ""];
  return last === undefined ? "" : ` (the value ends with ${last})`;
}

/** Whether a value includes surrounding quotes. */
export function isQuoted(text: string): boolean {
  return /^(["']).*\1$/s.test(text);
}
