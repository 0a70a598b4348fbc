// Follows imports and re-exports in a source tree to the declaration of a name.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  type Class,
  type ParseResult,
  parseSync,
  type TSInterfaceDeclaration,
  type TSTypeAliasDeclaration,
} from "oxc-parser";

export type Declaration = Readonly<{
  /** A path, or the specifier of a module outside the tree. */
  file: string;
  name: string;
  node?: TSInterfaceDeclaration | TSTypeAliasDeclaration;
  /** Of a class that has nothing but public fields. */
  fields?: readonly string[] | undefined;
}>;

export class Declarations {
  readonly #root: string;
  readonly #files = new Map<string, Readonly<{ text: string; parsed: ParseResult }>>();

  constructor(root: string) {
    this.#root = root;
  }

  read(file: string): Readonly<{ text: string; parsed: ParseResult }> {
    let known = this.#files.get(file);
    if (known === undefined) {
      const text = readFileSync(file, "utf8");
      known = { text, parsed: parseSync(file, text) };
      this.#files.set(file, known);
    }
    return known;
  }

  /** Each exported name, with a function that finds its declaration. */
  exportsOf(file: string): Map<string, () => Declaration | undefined> {
    const found = new Map<string, () => Declaration | undefined>();
    const entries = this.read(file).parsed.module.staticExports.flatMap((one) => one.entries);
    for (const { exportName, importName, localName, moduleRequest } of entries) {
      if (exportName.name === null) throw new Error(`${file} has an export without a name`);
      found.set(exportName.name, () =>
        moduleRequest === null
          ? this.find(file, localName.name ?? "")
          : this.#follow(file, moduleRequest.value, importName.name ?? ""),
      );
    }
    return found;
  }

  /** @returns undefined for a global or a type parameter. */
  find(file: string, name: string): Declaration | undefined {
    const { module, program } = this.read(file).parsed;
    for (const { entries, moduleRequest } of module.staticImports) {
      const entry = entries.find(({ localName }) => localName.value === name);
      if (entry !== undefined) return this.#follow(file, moduleRequest.value, entry.importName.name ?? "default");
    }
    let value: Declaration | undefined;
    for (const statement of program.body) {
      const outer = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
      for (const node of outer?.type === "VariableDeclaration" ? outer.declarations : [outer]) {
        if (node === null || !("id" in node) || node.id?.type !== "Identifier" || node.id.name !== name) continue;
        if (node.type === "TSInterfaceDeclaration" || node.type === "TSTypeAliasDeclaration")
          return { file, name, node };
        value = { file, name, fields: node.type === "ClassDeclaration" ? fieldsOf(node) : undefined };
      }
    }
    return value;
  }

  #follow(from: string, specifier: string, name: string): Declaration | undefined {
    const file = this.#fileOf(from, specifier);
    if (file === undefined) return { file: specifier, name };
    // Protobuf messages gain fields by protobuf's rules, and are not followed.
    if (file.includes("/src/gen/")) return { file, name };
    return this.exportsOf(file).get(name)?.();
  }

  #fileOf(from: string, specifier: string): string | undefined {
    if (specifier.startsWith(".")) return join(dirname(from), specifier.replace(/\.js$/, ".ts"));
    const [, name, entry] = /^@quorate\/([^/]+)(.*)$/.exec(specifier) ?? [];
    if (name === undefined) return undefined;
    const directory = join(this.#root, "packages", name);
    const { exports } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
    return join(directory, exports[`.${entry}`].default.replace("dist", "src").replace(/\.js$/, ".ts"));
  }
}

function fieldsOf({ body: { body } }: Class): string[] | undefined {
  const fields = body.flatMap((member) =>
    member.type === "PropertyDefinition" && member.key.type === "Identifier" && !member.accessibility
      ? [member.key.name]
      : [],
  );
  return fields.length === body.length ? fields : undefined;
}
