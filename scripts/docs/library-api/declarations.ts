// Reads the exports of a package from its declaration files.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Comment, type Node, parseSync } from "oxc-parser";

/** Everything that one file declares under one name: overloads, or a type and a constant. */
export type Declaration = Readonly<{ name: string; file: DeclarationFile; statements: Statement[] }>;

/** `node` is the declaration without `export`, and `start` is where the whole statement begins. */
export type Statement = Readonly<{ node: Node; start: number }>;

type Reference = Readonly<{ from: string | undefined; name: string }>;

export class DeclarationFile {
  readonly text: string;
  readonly #path: string;
  readonly #files: Map<string, DeclarationFile>;
  readonly #comments: readonly Comment[];
  readonly #declared = new Map<string, Declaration>();
  readonly #imported = new Map<string, Reference>();
  readonly #exported = new Map<string, Reference>();

  /** @param files those that have been read, by path. */
  constructor(path: string, files = new Map<string, DeclarationFile>()) {
    this.#path = path;
    this.#files = files.set(path, this);
    this.text = readFileSync(path, "utf8");
    const { program, comments, errors } = parseSync(path, this.text);
    if (errors.length > 0) throw new Error(`${path}: ${errors[0]?.message}`);
    this.#comments = comments;
    for (const statement of program.body) this.#add(statement);
  }

  get exportedNames(): string[] {
    return [...this.#exported.keys()];
  }

  /** @returns the declaration of an export, or the name of the package that it comes from. */
  findExport(name: string): Declaration | string | undefined {
    const reference = this.#exported.get(name);
    return reference && this.#follow(reference);
  }

  /** As `findExport`, for a name that this file uses. Globals and type parameters are undefined. */
  find(name: string): Declaration | string | undefined {
    const imported = this.#imported.get(name);
    return imported === undefined ? this.#declared.get(name) : this.#follow(imported);
  }

  /** The text of the documentation comment that ends right before `position`. */
  commentBefore(position: number): string {
    const comment = this.#comments.findLast(({ end }) => end <= position);
    if (comment?.value.startsWith("*") !== true || this.text.slice(comment.end, position).trim() !== "") return "";
    return comment.value.replaceAll(/^ *\* ?/gm, "").trim();
  }

  #follow({ from, name }: Reference): Declaration | string | undefined {
    if (from === undefined) return this.find(name);
    return from.startsWith(".") ? this.#open(from).findExport(name) : from;
  }

  #open(specifier: string): DeclarationFile {
    const path = join(dirname(this.#path), specifier.replace(/\.js$/, ".d.ts"));
    return this.#files.get(path) ?? new DeclarationFile(path, this.#files);
  }

  #add(statement: Node): void {
    if (statement.type === "ImportDeclaration") {
      for (const one of statement.specifiers) {
        const name = one.type === "ImportSpecifier" ? nameOf(one.imported) : "default";
        this.#imported.set(one.local.name, { from: statement.source.value, name });
      }
    } else if (statement.type === "ExportAllDeclaration") {
      const from = statement.source.value;
      for (const name of this.#open(from).exportedNames) this.#exported.set(name, { from, name });
    } else if (statement.type === "ExportNamedDeclaration") {
      for (const { exported, local } of statement.specifiers) {
        this.#exported.set(nameOf(exported), { from: statement.source?.value, name: nameOf(local) });
      }
      if (statement.declaration === null) return;
      for (const name of this.#declare(statement.declaration, statement.start)) {
        this.#exported.set(name, { from: undefined, name });
      }
    } else this.#declare(statement, statement.start);
  }

  #declare(node: Node, start: number): string[] {
    const ids =
      node.type === "VariableDeclaration" ? node.declarations.map(({ id }) => id) : "id" in node ? [node.id] : [];
    const names = ids.flatMap((id) => (id?.type === "Identifier" ? [id.name] : []));
    for (const name of names) {
      const declaration = this.#declared.getOrInsertComputed(name, () => ({ name, file: this, statements: [] }));
      declaration.statements.push({ node, start });
    }
    return names;
  }
}

function nameOf(node: Readonly<{ name: string } | { value: string }>): string {
  return "name" in node ? node.name : node.value;
}
