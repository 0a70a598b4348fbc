import { readCredentialText } from "./saved-text.js";

export type PemBlock = Readonly<{ label: string; isEncrypted: boolean; text: string }>;

const pemBlock = /-----BEGIN ([A-Z0-9 ]+)-----([\s\S]*?)-----END \1-----/g;
const bytesPerLine = 64;

/** The PEM blocks of a file, each written anew, so that it does not matter how its lines were broken or indented. */
export function pemBlocksOf(bytes: Uint8Array): PemBlock[] {
  const read = readCredentialText(bytes);
  // Explanations around the blocks may be in any code page. PEM itself is ASCII.
  const text = read.kind === "text" ? read.text : new TextDecoder("latin1").decode(bytes);
  return [...text.matchAll(pemBlock)].map(([, label = "", body = ""]) => {
    // Headers, as old encrypted keys have them, end at an empty line.
    const [, headers = "", data = ""] = /^((?:\s*[\w-]+:[^\n]*\n)*)([\s\S]*)$/.exec(body) ?? [];
    const lines = data.replaceAll(/\s/g, "").match(new RegExp(`.{1,${bytesPerLine}}`, "g")) ?? [];
    const isEncrypted = label.startsWith("ENCRYPTED") || headers.includes("ENCRYPTED");
    const actual = isEncrypted ? label : labelOfContent(label, lines[0] ?? "");
    return { label, isEncrypted, text: `-----BEGIN ${actual}-----\n${lines.join("\n")}\n-----END ${actual}-----\n` };
  });
}

const derTags = { integer: 0x02, octetString: 0x04, sequence: 0x30 } as const;

/**
 * The label that fits the encoding of a key. OpenSSL relies on the label, but Go ignores it, so Go programs often write
 * another one. The encodings differ in the type of one of their first two fields.
 */
function labelOfContent(label: string, firstLine: string): string {
  const der = Buffer.from(firstLine, "base64");
  const [tag, length = 0] = der;
  if (tag !== derTags.sequence || label.startsWith("DSA ")) return label;
  const start = 2 + (length > 0x80 ? length - 0x80 : 0);
  if (label.endsWith("PUBLIC KEY")) return der[start] === derTags.integer ? "RSA PUBLIC KEY" : "PUBLIC KEY";
  if (!label.endsWith("PRIVATE KEY") || der[start] !== derTags.integer) return label;
  const afterVersion = der[start + 3];
  if (afterVersion === derTags.integer) return "RSA PRIVATE KEY"; // PKCS #1
  return afterVersion === derTags.octetString ? "EC PRIVATE KEY" : "PRIVATE KEY"; // SEC 1, or PKCS #8
}

/** The PEM blocks of a file in the form that OpenSSL reads. Empty if it has none. */
export function normalizedPem(bytes: Uint8Array): string {
  return pemBlocksOf(bytes)
    .map(({ text }) => text)
    .join("");
}
