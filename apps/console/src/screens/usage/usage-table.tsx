import type { ComponentChildren } from "preact";
import { WideTable } from "../../components/wide-table.js";

type Row = Readonly<{ texts: readonly ComponentChildren[]; figures: readonly ComponentChildren[] }>;

/** A table with text columns followed by numeric columns. */
export function UsageTable({ label, header, rows }: { label: string; header: Row; rows: readonly Row[] }) {
  const cells = ({ texts, figures }: Row, Cell: "th" | "td") =>
    [...texts, ...figures].map((content, at) => (
      <Cell key={at} class={at < texts.length ? "text" : "number"}>
        {content}
      </Cell>
    ));
  if (rows.length === 0) return undefined;
  return (
    <WideTable class="usage" aria-label={label}>
      <thead>
        <tr>{cells(header, "th")}</tr>
      </thead>
      <tbody>
        {rows.map((row, at) => (
          <tr key={at}>{cells(row, "td")}</tr>
        ))}
      </tbody>
    </WideTable>
  );
}

/** A formatted number above a bar, whose length is `share`, from 0 to 1. */
export function WithBar({ text, share }: { text: string; share: number }) {
  return (
    <>
      {text}
      <span class="bar">
        <span style={{ width: `${100 * share}%` }} />
      </span>
    </>
  );
}
