import { createSecretKey, hkdfSync, type KeyObject } from "node:crypto";
import { readCredentialText } from "@quorate/common/internal";
import { ArchiveError } from "../archive-error.js";

/** An encryption key. Printing or serializing it does not reveal the secret. */
export type ArchiveKey = Readonly<{
  secret: KeyObject;
  /** Derived from the secret and stored in each object's header, to tell a wrong key from corruption. */
  id: Uint8Array;
  /** The key that release 0.3.0 and earlier derived from the same file, if it differs. Their archives keep using it. */
  legacy?: ArchiveKey;
}>;

export const keyIdBytes = 8;
const keyBytesMin = 32;
const keyFileBytesMax = 4096;

/**
 * Reads a key file: at least 32 bytes, raw or in hex or base64. The same bytes are the same key in
 * each form, in UTF-8 or UTF-16, and with or without a final line break.
 * @throws ArchiveError "archive/bad-key-file".
 */
export function parseKey(file: Uint8Array): ArchiveKey {
  const refuse = (reason: string) => new ArchiveError({ code: "archive/bad-key-file", reason });
  if (file.length > keyFileBytesMax) throw refuse(`has ${file.length} bytes, more than ${keyFileBytesMax}`);
  const legacy = keyBytesOf(Buffer.from(file));
  const text = textOf(file);
  const bytes = text === undefined ? legacy : keyBytesOf(Buffer.from(text));
  const [first, second] = [bytes, legacy].filter(({ length }) => length >= keyBytesMin);
  if (first === undefined) throw refuse(`holds ${bytes.length} bytes, and a key needs at least ${keyBytesMin}`);
  return second === undefined || second.equals(first) ? keyOf(first) : { ...keyOf(first), legacy: keyOf(second) };
}

/** Undefined for a raw key. One may begin like UTF-16 by chance, but then hardly any of its characters are ASCII. */
function textOf(file: Uint8Array): string | undefined {
  const saved = readCredentialText(file);
  if (saved.kind !== "text" || /[^\P{Cc}\s]/u.test(saved.text)) return undefined;
  const asciiCount = saved.text.replaceAll(/[^ -~]/g, "").length;
  return 2 * asciiCount > saved.text.length ? saved.text.trim() : undefined;
}

function keyOf(bytes: Buffer): ArchiveKey {
  const secret = createSecretKey(bytes);
  return { secret, id: new Uint8Array(hkdfSync("sha256", secret, "", "quorate backup key id", keyIdBytes)) };
}

function keyBytesOf(file: Buffer): Buffer {
  const raw = file.toString("latin1");
  const text = raw.replace(/^\xef\xbb\xbf/, "");
  if (!/^[\t\n\r -~]*$/.test(text)) {
    // A raw key may itself end in these bytes, so only what follows its first 32 is a line break.
    return Buffer.from(raw.slice(0, keyBytesMin) + raw.slice(keyBytesMin).replace(/[\r\n]+$/, ""), "latin1");
  }
  const joined = text.replaceAll(/\s/g, "");
  const encoding = /^([0-9a-f]{2})+$/i.test(joined) ? "hex" : /^[\w+/-]+={0,2}$/.test(joined) ? "base64" : undefined;
  const decoded = encoding === undefined ? undefined : Buffer.from(joined, encoding);
  return decoded !== undefined && decoded.length >= keyBytesMin ? decoded : Buffer.from(text.trim(), "latin1");
}
