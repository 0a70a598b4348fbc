/** The link targets of a Markdown page, the text of its code, and the anchors that GitHub gives it. */
export type Page = Readonly<{ links: readonly string[]; code: string; anchors: ReadonlySet<string> }>;

/** Code and comments, in which brackets are no links. One pattern, because each can contain the start of another. */
const literal =
  /^ *(?<fence>`{3,}(?=[^`\n]*$)|~{3,}).*?^ *\k<fence>[`~]* *$|<!--.*?-->|\\.|(?<ticks>`+)(?!`)(?:(?!\n\n).)*?(?<!`)\k<ticks>(?!`)/gms;
const linkForms = [
  /\]\(\s*<([^>\n]*)>/g,
  /\]\(\s*(?!<)((?:[^\s()]|\([^\s()]*\))+)/g,
  /^ {0,3}\[[^\]^]+\]: *<?([^\s>]+)/gm,
  /<[a-z][^>]*?\s(?:href|src)="([^"]*)"/g,
];

/** Reads the subset of Markdown that the repository uses: `#` headings and fenced code. */
export function parsePage(markdown: string): Page {
  const prose = markdown.replaceAll(literal, " ");
  const links = linkForms.flatMap((form) => [...prose.matchAll(form)].map(([, target = ""]) => target));
  const code = (markdown.match(literal) ?? []).filter((text) => !text.startsWith("<!--")).join("\n");

  const anchors = new Set<string>();
  const withInlineCode = markdown.replaceAll(literal, (text) => (text.includes("\n") ? " " : text));
  for (const [, heading = ""] of withInlineCode.matchAll(/^#{1,6} +(.*?) *$/gm)) {
    const slug = slugOf(heading);
    let anchor = slug;
    for (let repeat = 1; anchors.has(anchor); repeat++) anchor = `${slug}-${repeat}`;
    anchors.add(anchor);
  }
  for (const [, id = ""] of prose.matchAll(/<[a-z][^>]*?\s(?:id|name)="([^"]*)"/g)) anchors.add(id);
  return { links, code, anchors };
}

/** An inline link or image. `source` is all of it. */
export type Link = Readonly<{ source: string; text: string; target: string }>;

/** Replaces each inline link and image outside code by what `replace` returns. */
export function replaceLinks(markdown: string, replace: (link: Link) => string): string {
  const linkOrLiteral = new RegExp(
    String.raw`!?\[(?<text>[^\[\]]*)\]\((?<target>[^\s()]+)\)|${literal.source}`,
    literal.flags,
  );
  return markdown.replaceAll(linkOrLiteral, (source, text?: string, target?: string) =>
    text === undefined || target === undefined ? source : replace({ source, text, target }),
  );
}

function slugOf(heading: string): string {
  return heading
    .replaceAll(/\]\([^)]*\)/g, "")
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_ -]/gu, "")
    .replaceAll(" ", "-");
}
