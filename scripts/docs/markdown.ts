/** The generated Markdown of a page, by the name in its marker. */
export type Sections = Readonly<Record<string, string>>;

/**
 * Replaces what stands between `<!-- generated: NAME -->` and `<!-- end generated -->`.
 * @throws when the page's markers and the sections do not match one to one.
 */
export function fillSections(path: string, page: string, sections: Sections): string {
  const missing = new Set(Object.keys(sections));
  const filled = page.replaceAll(/<!-- generated: (\S+) -->.*?<!-- end generated -->/gs, (_, name: string) => {
    if (!missing.delete(name)) throw new Error(`${path}: the section "${name}" is unknown or repeated`);
    return `<!-- generated: ${name} -->\n\n${sections[name]}\n\n<!-- end generated -->`;
  });
  if (missing.size > 0) throw new Error(`${path}: no marker for ${[...missing].join(", ")}`);
  return filled;
}

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|").replaceAll(/\s*\n\s*/g, " ")).join(" | ")} |`;
  return [header, header.map(() => "---"), ...rows].map(line).join("\n");
}

/** Inline code; nothing for an empty string. */
export function code(text: string): string {
  return text === "" ? "" : `\`${text}\``;
}

export function codeList(texts: readonly string[]): string {
  return texts.map(code).join(", ");
}

/** Plain text, such as a help string, with the characters escaped that Markdown would interpret. */
export function plain(text: string): string {
  return text.replaceAll(/[\\*<[`]|\b_|_\b/g, "\\$&");
}

export function paragraphs(parts: readonly string[]): string {
  return parts.filter((part) => part !== "").join("\n\n");
}

/** Entries in the order of their keys' code units, which no locale changes. */
export function sortedEntries<Value>(record: Readonly<Record<string, Value>>): [string, Value][] {
  return Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1));
}
