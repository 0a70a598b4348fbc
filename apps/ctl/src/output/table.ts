/** Columns and rows of text. */
export type Table = { readonly header: readonly string[]; readonly rows: readonly (readonly string[])[] };

/** A table in box drawing characters: header centred and in capitals, cells to the right, no lines between rows. */
export function drawTable(table: Table): string {
  const header = table.header.map((name) => name.toUpperCase().replaceAll("_", " "));
  const widths = header.map((name, column) =>
    Math.max(textWidth(name), ...table.rows.map((row) => textWidth(row[column] ?? ""))),
  );
  const rule = (left: string, middle: string, right: string) =>
    `${left}${widths.map((width) => "─".repeat(width + 2)).join(middle)}${right}\n`;
  const line = (row: readonly string[], align: (text: string, width: number) => string) =>
    `│${widths.map((width, column) => ` ${align(row[column] ?? "", width)} `).join("│")}│\n`;
  const body = table.rows.map((row) => line(row, (text, width) => " ".repeat(width - textWidth(text)) + text));
  return rule("┌", "┬", "┐") + line(header, centred) + rule("├", "┼", "┤") + body.join("") + rule("└", "┴", "┘");
}

function centred(text: string, width: number): string {
  const left = Math.floor((width - textWidth(text)) / 2);
  return " ".repeat(left) + text + " ".repeat(width - textWidth(text) - left);
}

function textWidth(text: string): number {
  return [...text].length;
}
