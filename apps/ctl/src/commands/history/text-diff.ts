import type { KeyValue } from "@quorate/proto";
import { structuredPatch } from "diff";
import { binarySummary, byteStringOf } from "./values/exact-text.js";
import { valueLines } from "./values/value-text.js";

/** Texts with more edits than this are treated as binary, because the cost of the diff is quadratic in the edits. */
const editsMax = 5_000;
/**
 * What precedes a confidential value in a line of a Secret. In protobuf, the names of its entries (2.1) and its type (3)
 * stay. Annotations are hidden too, because `kubectl apply` copies the values into one.
 */
const beforeSecret = {
  protobuf: /^(.(?:annotation: [^=]*=|(?![24]\.1: )(?:[24]|metadata\.12|object)(?:\.[.\d]+)?[:|] )).*/s,
  cbor: /^(. {4,}"(?:[^"\\]|\\.)*": )(?![[{]).*/s,
};

/**
 * Returns the lines of a unified diff of two values, which are decoded if possible. Binary values are shown by size and
 * hash. Different values always give a difference.
 * @param from undefined if the key did not exist.
 */
export async function diffPairs(from: KeyValue | undefined, to: KeyValue | undefined): Promise<readonly string[]> {
  if (from && to && Buffer.compare(from.value, to.value) === 0) return [];
  const [left, right] = [from && (await valueLines(from)).join("\n"), to && (await valueLines(to)).join("\n")];
  const summaries = [from, to].map((pair) => pair && binarySummary(byteStringOf(pair.value)));
  const isBinary = left === summaries[0] && right === summaries[1];
  const hunks = isBinary ? undefined : diffTexts(left, right);
  if (hunks === undefined) return summaries.flatMap((summary, side) => (summary ? ["-+"[side] + summary] : []));
  return withoutSecrets(hunks, left, right);
}

function diffTexts(from: string | undefined, to: string | undefined): string[] | undefined {
  // Values seldom end with a line break, so show "No newline at end of file" only if the two sides differ in that.
  // Otherwise a final line break is shown as an empty line.
  const differsAtEnd = from && to && from.endsWith("\n") !== to.endsWith("\n");
  const [left = "", right = ""] = [from, to].map((text) => (!text || differsAtEnd ? text : `${text}\n`));
  const patch = structuredPatch("", "", left, right, undefined, undefined, { context: 3, maxEditLength: editsMax });
  return patch?.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    // As in diff and patch, an empty side starts at line 0.
    `@@ -${oldLines === 0 ? 0 : oldStart},${oldLines} +${newLines === 0 ? 0 : newStart},${newLines} @@`,
    ...lines,
  ]);
}

/** Hides the values if one side is a Secret, and marks those that have changed, as `kubectl diff` does. */
function withoutSecrets(hunks: readonly string[], from: string | undefined, to: string | undefined): readonly string[] {
  const patterns = [from ?? "", to ?? ""].flatMap((text) => {
    if (text.startsWith("type: v1 Secret\n")) return [beforeSecret.protobuf];
    return /^ {2}"kind": "Secret"/m.test(text) && /^\(CBOR, /m.test(text) ? [beforeSecret.cbor] : [];
  });
  const marks: Record<string, string> =
    from === undefined || to === undefined ? {} : { "-": " (before)", "+": " (after)" };
  return hunks.map((line) => {
    const pattern = patterns.find((one) => one.test(line));
    return pattern === undefined ? line : line.replace(pattern, `$1(hidden)${marks[line.charAt(0)] ?? ""}`);
  });
}
