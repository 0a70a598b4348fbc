import { byteHex, type ByteString, fromText } from "@quorate/proto/internal/values";
import { charactersOf } from "../bytes/visible-text.js";

/** Words that need no quoting. A leading equals sign is excluded, because zsh expands it. */
const bare = /^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$/;
const printable = /^[^\p{C}\p{Zl}\p{Zp}]+$/u;

/**
 * Quotes bytes as one word for bash, zsh or ksh: unquoted, in single quotes, or with escapes. A word cannot contain a
 * zero byte, so check `isShellWord` first.
 */
export function quoteWord(bytes: ByteString): string {
  if (bytes === "") return "''";
  if (bare.test(bytes)) return bytes;
  const characters = [...charactersOf(bytes)];
  if (characters.every((one) => typeof one === "string" && printable.test(one))) {
    return `'${characters.join("").replaceAll("'", "'\\''")}'`;
  }
  // An interactive shell may apply history expansion to an exclamation mark after an escaped quote.
  return `$'${characters.map((one) => (one === "!" ? "\\x21" : escapeIn(one, "'"))).join("")}'`;
}

export function isShellWord(bytes: ByteString): boolean {
  return !bytes.includes("\0");
}

/** Bytes in Go's double quotes, as `quoratectl txn` reads them. */
export function quoteGo(bytes: ByteString): string {
  return `"${[...charactersOf(bytes)].map((one) => escapeIn(one, '"')).join("")}"`;
}

/** Escapes a character for a string that is delimited by `quote`. A number is a byte that is not valid UTF-8. */
function escapeIn(one: string | number, quote: string): string {
  if (typeof one === "number") return `\\x${byteHex(one)}`;
  if (one === "\n") return "\\n";
  if (one === "\\" || one === quote) return `\\${one}`;
  if (printable.test(one)) return one;
  return Array.from(fromText(one), (byte) => `\\x${byteHex(byte.charCodeAt(0))}`).join("");
}
