/** The decoded text of a file, or the reason why it cannot be decoded. */
export type SavedText =
  { readonly kind: "text"; readonly text: string } | { readonly kind: "unreadable"; readonly reason: string };

/**
 * Decodes a text file in the encodings that editors use: UTF-8 with or without a byte-order mark, and UTF-16, which
 * Windows writes. Legacy code pages are rejected, because a file does not identify its code page, and a wrong guess
 * would silently change characters.
 */
export function readSavedText(bytes: Uint8Array): SavedText {
  const encoding = encodingOf(bytes);
  try {
    return { kind: "text", text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
  } catch {
    if (encoding !== "utf-8") return { kind: "unreadable", reason: `the text is not whole ${encoding.toUpperCase()}` };
    return { kind: "unreadable", reason: describeInvalidUtf8(bytes) };
  }
}

/**
 * Reads a file with a key, a certificate or a password, without what editors add to it: byte-order marks, their own line
 * endings, and blank lines or a DOS end-of-file character at the end.
 */
export function readCredentialText(bytes: Uint8Array): SavedText {
  const saved = readSavedText(bytes);
  if (saved.kind !== "text") return saved;
  const text = saved.text.endsWith("\x1a") ? saved.text.slice(0, -1) : saved.text;
  const lines = text.replace(/^\ufeff+/, "").split(/\r{0,2}\n|\r/);
  while (lines.length > 1 && lines.at(-1)?.trim() === "") lines.pop();
  return { kind: "text", text: lines.join("\n") };
}

/** Detects the encoding by the byte-order mark, or by the zero byte that UTF-16 adds to each ASCII character. */
export function encodingOf([first, second, third, fourth]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  if (first !== 0 && second === 0 && third !== 0 && fourth === 0) return "utf-16le";
  return first === 0 && second !== 0 && third === 0 && fourth !== 0 ? "utf-16be" : "utf-8";
}

function describeInvalidUtf8(bytes: Uint8Array): string {
  // Decoding and encoding again preserves the bytes up to the first invalid one.
  const roundTripped = new TextEncoder().encode(new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes));
  const at = bytes.findIndex((byte, index) => byte !== roundTripped[index]);
  const line = bytes.subarray(0, at).filter((byte) => byte === 0x0a).length + 1;
  return `line ${line} has the byte 0x${bytes[at]?.toString(16)}, which is not UTF-8; save the file as UTF-8`;
}
