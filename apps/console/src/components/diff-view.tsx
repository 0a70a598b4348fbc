import { type ByteString, fromText, prettyPrintJson, toText } from "@quorate/proto/internal/values";
import { type ChangeObject, diffLines, diffWordsWithSpace } from "diff";
import { formatsOf, hexRows } from "../bytes/value-formats.js";
import { translate } from "../language/translate.js";
import { EscapedBytes } from "./escaped-bytes.js";

/** The diff is abandoned beyond this many edits, because it would block the page and be unreadable. */
const editsMax = 2000;
const comparedBytesMax = 400_000;

/** Shows the difference between two values. JSON is pretty-printed first, so that each change has its own line. */
export function DiffView({ before, after }: { before: ByteString; after: ByteString }) {
  if (before === after) return <p class="faint">{translate("There is no difference.")}</p>;
  if (before.length + after.length > comparedBytesMax) {
    return <p class="faint">{translate("These values are too long to be compared.")}</p>;
  }
  const [old, next] = [comparable(before, after), comparable(after, before)];
  const isLine = !old.includes("\n") && !next.includes("\n");
  const options = { maxEditLength: editsMax };
  const changes: ChangeObject<string>[] | undefined = isLine
    ? diffWordsWithSpace(old, next, options)
    : diffLines(old, next, options);
  if (changes === undefined) return <p class="faint">{translate("There are too many differences to show.")}</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, and the keyboard has to reach that
    <pre class={`diff ${isLine ? "in-line" : ""}`} tabIndex={0}>
      {changes.map(({ value, added, removed }, at) => {
        const text = <EscapedBytes bytes={fromText(value)} layout="block" />;
        // biome-ignore-start lint/suspicious/noArrayIndexKey: pieces have no names, and never move
        if (added) return <ins key={at}>{text}</ins>;
        if (removed) return <del key={at}>{text}</del>;
        return (
          <span key={at}>
            {isLine ? text : <EscapedBytes bytes={fromText(nearChanges(value, at, changes.length))} layout="block" />}
          </span>
        );
        // biome-ignore-end lint/suspicious/noArrayIndexKey: as above
      })}
    </pre>
  );
}

const linesAround = 3;

/** Shortens a long unchanged section, which is part `at` of `chunks` in the diff, to the lines next to the changes. */
function nearChanges(value: string, at: number, chunks: number): string {
  const lines = value.split("\n");
  if (lines.length <= 2 * linesAround + 2) return value;
  const start = at === 0 ? [] : lines.slice(0, linesAround);
  const end = at === chunks - 1 ? [] : lines.slice(-linesAround - 1);
  return [...start, "⋯", ...end].join("\n") + (at === chunks - 1 ? "\n" : "");
}

/** The text of `value` for a diff with `other`. Both values get the same format: hex, pretty-printed JSON or text. */
function comparable(value: ByteString, other: ByteString): string {
  const isText = toText(value) !== undefined && toText(other) !== undefined;
  if (!isText) return hexRows(value);
  const text = toText(value) ?? "";
  if (formatsOf(value)[0] !== "json" || formatsOf(other)[0] !== "json") return text;
  const formatted = prettyPrintJson(text);
  // Formatting would hide a difference that is only in white space.
  return formatted === prettyPrintJson(toText(other) ?? "") ? text : `${formatted}\n`;
}
