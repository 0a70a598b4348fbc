// Writes the API reference of a package as one Markdown page.
import type { Node } from "oxc-parser";
import { type Declaration, DeclarationFile, type Statement } from "./declarations.ts";

/** The headings of the page, by the node type of a declaration. */
const groups: Readonly<Record<string, string>> = {
  TSDeclareFunction: "Functions",
  ClassDeclaration: "Classes",
  VariableDeclaration: "Constants",
  TSInterfaceDeclaration: "Types",
  TSTypeAliasDeclaration: "Types",
};
const supporting = "Supporting types";
const main = "Main API";

type Entry = Readonly<{ title: string; group: string; anchor: string }>;

/**
 * @param entryFile the declaration file of the package's entry point.
 * @param mainNames come first, in this order. If there are any, all other exports are marked as advanced.
 */
export function renderReference(packageName: string, entryFile: string, mainNames: readonly string[] = []): string {
  const root = new DeclarationFile(entryFile);
  const entries = new Map<Declaration, Entry>();
  const add = (declaration: Declaration, title: string, group: string): void => {
    // Anchors ignore case, and a supporting type can share its name with another.
    const taken = [...entries.values()].filter((other) => other.title.toLowerCase() === title.toLowerCase()).length;
    entries.set(declaration, { title, group, anchor: `api-${title.toLowerCase()}${taken === 0 ? "" : `-${taken}`}` });
  };
  const notes: string[] = [];
  const ranked = (group: string): string => (mainNames.length === 0 ? group : `Advanced ${group.toLowerCase()}`);
  for (const name of new Set([...mainNames, ...root.exportedNames])) {
    const found = root.findExport(name);
    if (found === undefined) throw new Error(`${packageName}: the export ${name} has no declaration`);
    if (typeof found === "string") notes.push(`\`${name}\` is re-exported from \`${found}\`.`);
    else if (entries.has(found)) notes.push(`\`${name}\` is another name for \`${entries.get(found)?.title}\`.`);
    else add(found, name, mainNames.includes(name) ? main : ranked(groupOf(found)));
  }
  // The loop also visits what it adds. A class that is not exported is an implementation detail.
  for (const declaration of entries.keys()) {
    for (const used of usesOf(declaration)) {
      if (!entries.has(used) && groupOf(used) !== "Classes") add(used, used.name, supporting);
    }
  }

  const linkTo = (entry: Entry): string => `[\`${entry.title}\`](#${entry.anchor})`;
  const index: string[] = [];
  const sections: string[] = [];
  for (const group of new Set([main, ...Object.values(groups).map(ranked), supporting])) {
    const members = [...entries].filter(([, entry]) => entry.group === group);
    if (members.length === 0) continue;
    if (group !== main) members.sort(([, a], [, b]) => a.title.localeCompare(b.title, "en"));
    sections.push(`## ${group}`);
    if (group === supporting)
      sections.push("The declarations above use these names, but the package does not export them.");
    else index.push(`**${group}:** ${members.map(([, entry]) => linkTo(entry)).join(", ")}`);
    for (const [declaration, { title, anchor }] of members) {
      sections.push(`<a id="${anchor}"></a>`, `### ${title}`);
      sections.push(...declaration.statements.flatMap((statement) => renderStatement(declaration.file, statement)));
      const links = usesOf(declaration).flatMap((used) => entries.get(used) ?? []);
      if (links.length > 0) sections.push(`See ${links.map(linkTo).join(", ")}.`);
    }
  }
  const head = [`# ${packageName}: API reference`, "Generated from the package's type declarations."];
  if (mainNames.length > 0)
    head.push(
      "Most programs need only the main API. The advanced exports are stable too, but leave more to their caller.",
    );
  return `${[...head, ...index, ...notes, ...sections].filter((text) => text !== "").join("\n\n")}\n`;
}

function groupOf({ name, statements }: Declaration): string {
  const group = groups[statements[0]?.node.type ?? ""];
  if (group === undefined) throw new Error(`${name} is a kind of declaration that the reference cannot show`);
  return group;
}

/** The comment, the signature and, for a class or an object type, a table of the members. */
function renderStatement(file: DeclarationFile, { node, start }: Statement): string[] {
  const description = prose(file.commentBefore(start), "\n\n");
  const body = bodyOf(node);
  const source = (from: number, to: number): string => file.text.slice(from, to).replace(/^declare /, "");
  if (body === undefined) return [description, fence(source(node.start, node.end))];
  const rows = body.members
    .filter((member) => isPublic(file, member))
    .map((member) => {
      const signature = source(member.start, member.end).replaceAll(/\s+/g, " ").replace(/;$/, "");
      const cells = [`\`\` ${signature} \`\``, prose(file.commentBefore(member.start), "<br>")];
      return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
    });
  const table = rows.length === 0 ? "" : ["| member | description |", "| --- | --- |", ...rows].join("\n");
  return [description, fence(`${source(node.start, body.start)}{ … }${source(body.end, node.end)}`), table];
}

function bodyOf(node: Node): Readonly<{ start: number; end: number; members: readonly Node[] }> | undefined {
  switch (node.type) {
    case "ClassDeclaration":
    case "TSInterfaceDeclaration":
      return { ...node.body, members: node.body.body };
    case "TSTypeLiteral":
      return node;
    case "TSTypeAliasDeclaration":
      return bodyOf(node.typeAnnotation);
    case "TSIntersectionType":
      return node.types.map(bodyOf).findLast((body) => body !== undefined);
    case "TSTypeReference": {
      const [argument] = node.typeArguments?.params ?? [];
      const isReadonly = node.typeName.type === "Identifier" && node.typeName.name === "Readonly";
      return isReadonly && argument !== undefined ? bodyOf(argument) : undefined;
    }
    default:
      return undefined;
  }
}

function isPublic(file: DeclarationFile, member: Node): boolean {
  if ("accessibility" in member && member.accessibility === "private") return false;
  if ("key" in member && member.key.type === "PrivateIdentifier") return false;
  return !file.commentBefore(member.start).includes("@internal");
}

/** The other declarations of the package that the public part of a declaration names. */
function usesOf(declaration: Declaration): Declaration[] {
  const { file } = declaration;
  const used = new Set<Declaration>();
  const visit = (value: unknown, key?: string): void => {
    if (typeof value !== "object" || value === null) return;
    const node = value as Node;
    if (/(Definition|Signature)$/.test(node.type ?? "") && !isPublic(file, node)) return;
    if (
      node.type === "Identifier" &&
      ["typeName", "exprName", "superClass", "expression", "qualifier"].includes(key ?? "")
    ) {
      const found = file.find(node.name);
      if (typeof found === "object" && found !== declaration) used.add(found);
    }
    for (const [name, child] of Object.entries(value)) visit(child, name);
  };
  for (const { node } of declaration.statements) visit(node);
  return [...used];
}

/** Turns a documentation comment into Markdown, with each paragraph and each tag on its own line. */
function prose(comment: string, lineBreak: string): string {
  const escaped = comment.replaceAll(/`[^`]*`|</g, (text) => (text === "<" ? "&lt;" : text));
  return escaped
    .split(/\n\s*\n|\n(?=- )|\s+(?=@(?:param|returns|throws|see|deprecated)\b)/)
    .map((part) =>
      part
        .replaceAll(/\s+/g, " ")
        .replace(/^@param (\S+)/, "**`$1`:**")
        .replace(/^@(\w)(\w+)/, (_, first: string, rest: string) => `**${first.toUpperCase()}${rest}:**`),
    )
    .join(lineBreak);
}

function fence(code: string): string {
  return `\`\`\`\`ts\n${code}\n\`\`\`\``;
}
