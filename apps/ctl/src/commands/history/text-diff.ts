import { isUtf8 } from "node:buffer";
import type { KeyValue } from "@quorate/proto";
import { structuredPatch } from "diff";
import { printableText } from "../../output/printable-text.js";
import { binarySummary, kubernetesLines, withoutSecrets } from "./kubernetes-text.js";

/** Texts with more edits than this are treated as binary, because the cost of the diff is quadratic in the edits. */
const editsMax = 5_000;

/** Like `diffValues`, but Kubernetes objects are decoded, unless that would hide their only difference. */
export async function diffPairs(from: KeyValue | undefined, to: KeyValue | undefined): Promise<readonly string[]> {
  const decode = async (pair: KeyValue | undefined) => (pair ? (await kubernetesLines(pair))?.join("\n") : "");
  const [left, right] = [await decode(from), await decode(to)];
  if (left !== undefined && right !== undefined) {
    const hunks = diffTexts(left, right) ?? [];
    if (hunks.length > 0) return withoutSecrets(hunks, [left, right]);
  }
  // Equal binary values would be shown as two equal hashes.
  return from && to && Buffer.compare(from.value, to.value) === 0 ? [] : diffValues(from?.value, to?.value);
}

/**
 * Returns the lines of a unified diff of two values. Binary values are shown by size and hash.
 * @param from undefined if the key did not exist.
 */
export function diffValues(from: Uint8Array | undefined, to: Uint8Array | undefined): readonly string[] {
  const hunks = isText(from) && isText(to) ? diffTexts(textOf(from), textOf(to)) : undefined;
  if (hunks !== undefined) return hunks;
  const summary = (sign: string, value: Uint8Array | undefined) =>
    value === undefined ? [] : [sign + binarySummary(value)];
  return [...summary("-", from), ...summary("+", to)];
}

function diffTexts(from: string, to: string): string[] | undefined {
  // Values seldom end with a line break, so show "No newline at end of file" only if the two sides differ in that.
  const lacksFinalNewline = !from.endsWith("\n") && !to.endsWith("\n");
  const [left, right] = lacksFinalNewline ? [withFinalNewline(from), withFinalNewline(to)] : [from, to];
  const patch = structuredPatch("", "", left, right, undefined, undefined, { context: 3, maxEditLength: editsMax });
  return patch?.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    // As in diff and patch, an empty side starts at line 0.
    `@@ -${oldLines === 0 ? 0 : oldStart},${oldLines} +${newLines === 0 ? 0 : newStart},${newLines} @@`,
    ...lines.map((line) => printableText(Buffer.from(line), { hasTabs: true })),
  ]);
}

function withFinalNewline(text: string): string {
  return text === "" ? "" : `${text}\n`;
}

function isText(value: Uint8Array | undefined): boolean {
  return value === undefined || (isUtf8(value) && !value.includes(0));
}

function textOf(value: Uint8Array | undefined): string {
  return value === undefined ? "" : Buffer.from(value).toString();
}
