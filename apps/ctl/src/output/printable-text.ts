import { quoteGoBytes } from "@quorate/common/internal";

/**
 * Converts bytes to printable text on one line. Control characters and invalid UTF-8 are escaped as in Go (\n, \x1b),
 * and everything else is unchanged.
 * @param options.hasTabs leaves tabs as they are.
 */
export function printableText(bytes: Uint8Array, options: { readonly hasTabs?: boolean } = {}): string {
  const quoted = quoteGoBytes(bytes).slice(1, -1);
  // The surrounding quotes are not shown, so quotes and backslashes need no escaping.
  return quoted.replace(/\\(.)/g, (match, letter: string) => {
    if (letter === '"' || letter === "\\") return letter;
    return letter === "t" && options.hasTabs === true ? "\t" : match;
  });
}

/** Truncates text to `charactersMax` characters, including the ellipsis. */
export function truncated(text: string, charactersMax: number): string {
  const characters = [...text];
  return characters.length <= charactersMax ? text : `${characters.slice(0, charactersMax - 1).join("")}…`;
}
