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
    return {
      label,
      isEncrypted: label.startsWith("ENCRYPTED") || headers.includes("ENCRYPTED"),
      text: `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`,
    };
  });
}

/** The PEM blocks of a file in the form that OpenSSL reads. Empty if it has none. */
export function normalizedPem(bytes: Uint8Array): string {
  return pemBlocksOf(bytes)
    .map(({ text }) => text)
    .join("");
}
