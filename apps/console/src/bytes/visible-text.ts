import { byteHex, type ByteString, fromText, toText } from "@quorate/proto/internal/values";

/**
 * A segment of displayed bytes. An escape replaces characters that are invisible or would affect the surrounding text.
 */
export type TextSegment = Readonly<{ text: string; isEscape: boolean }>;

/** "block" is for values, and preserves line breaks and tabs. "line" is for keys, and escapes them. */
export type Layout = "line" | "block";

/**
 * The characters that are escaped: control characters, and those that change the writing direction, join or hide other
 * characters, or have no glyph.
 */
const invisible = /[\p{Cc}\p{Cf}\p{Cn}\p{Co}\p{Cs}\p{Zl}\p{Zp}\u115f\u1160\u3164\uffa0]/u;
/** In a key, other Unicode spaces would look like an ordinary one, and browsers replace some when they are copied. */
const otherSpace = /(?! )\p{Zs}/u;
const plain = /^[\x20-\x7e]*$/;
const plainBlock = /^[\t\n\x20-\x7e]*$/;
/** There are no escapes such as `\n` and `\t`, so that `D:\temp\new` is shown and typed as it is. */
const escapes = /(\\x[0-9a-fA-F]{2}|\\u\{[0-9a-fA-F]{1,6}\})/;

/**
 * Converts any bytes to visible text. Control bytes and invalid UTF-8 become `\xff`, and invisible characters become
 * `\u{202e}`. In the "line" layout, a backslash that would begin such an escape becomes `\x5c`, so that `parseTypedBytes` is
 * the exact inverse.
 */
export function visibleSegments(bytes: ByteString, layout: Layout = "line"): readonly TextSegment[] {
  const isLine = layout === "line";
  const segments: { text: string; isEscape: boolean }[] = [];
  const add = (text: string, isEscape: boolean): void => {
    const last = segments.at(-1);
    if (last !== undefined && last.isEscape === isEscape) last.text += text;
    else if (text !== "") segments.push({ text, isEscape });
  };
  for (const [index, run] of (isLine ? bytes.split(escapes) : [bytes]).entries()) {
    if (index % 2 === 1) {
      add(escapeCharacter("\\"), true);
      add(run.slice(1), false);
    } else if ((isLine ? plain : plainBlock).test(run)) add(run, false);
    else {
      for (const part of charactersOf(run as ByteString)) {
        if (typeof part === "number") add(`\\x${byteHex(part)}`, true);
        else if (!isLine && (part === "\n" || part === "\t")) add(part, false);
        else if (invisible.test(part) || (isLine && otherSpace.test(part))) add(escapeCharacter(part), true);
        else add(part, false);
      }
    }
  }
  return segments;
}

/** Like `visibleSegments`, but returns one string, which is safe to paste into a terminal, a log or a file. */
export function visibleText(bytes: ByteString, layout: Layout = "line"): string {
  return visibleSegments(bytes, layout)
    .map(({ text }) => text)
    .join("");
}

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  return code < 0x80 ? `\\x${byteHex(code)}` : `\\u{${code.toString(16)}}`;
}

/** A well-formed UTF-8 sequence of two to four bytes (RFC 3629, section 4), or else one byte. */
const sequences =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf]{2}|./gs;

/** Yields each UTF-8 character as a string, and each invalid byte as a number. */
export function* charactersOf(bytes: ByteString): Generator<string | number> {
  for (const [sequence] of bytes.matchAll(sequences)) {
    const first = sequence.charCodeAt(0);
    if (first < 0x80) yield sequence;
    else yield sequence.length === 1 ? first : (toText(sequence as ByteString) ?? first);
  }
}

/** Parses a key that the user typed, with the escapes that `visibleText` writes. Any other backslash is literal. */
export function parseTypedBytes(text: string): ByteString {
  return text
    .split(escapes)
    .map((part, index) => {
      if (index % 2 === 0) return fromText(part);
      if (part.startsWith("\\x")) return String.fromCharCode(Number.parseInt(part.slice(2), 16));
      const code = Number.parseInt(part.slice(3, -1), 16);
      const isCharacter = code < 0xd800 || (code >= 0xe000 && code <= 0x10ffff);
      return fromText(isCharacter ? String.fromCodePoint(code) : part);
    })
    .join("") as ByteString;
}
