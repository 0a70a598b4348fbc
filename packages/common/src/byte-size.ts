const prefixes = "kmgt";

/** Parses `268435456`, `256MiB`, `256Mi` or `1.5G`. As in Kubernetes, only units with an `i` are powers of 1024. */
export function parseByteSize(text: string): { kind: "value"; value: number } | { kind: "invalid"; reason: string } {
  const match = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?)?b?$/i.exec(text.trim());
  if (match === null) return { kind: "invalid", reason: "expected a size such as 256MiB, 1G or a number of bytes" };
  const [, number, prefix, binary] = match;
  const power = prefix === undefined ? 0 : prefixes.indexOf(prefix.toLowerCase()) + 1;
  const value = Math.ceil(Number(number) * (binary === undefined ? 1000 : 1024) ** power);
  return Number.isSafeInteger(value) ? { kind: "value", value } : { kind: "invalid", reason: "value out of range" };
}
