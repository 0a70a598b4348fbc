// Loading a module takes a start longer the more it needs, and much of what a program imports is only for some of its uses.

/**
 * Changes a file of a bundle in CommonJS so that it loads some modules where they are first used, and not at its start. Lines keep their numbers. What is handed
 * on as a whole, and not only asked for one of its exports, is loaded as before.
 * @param isRare says of a required module whether it is to wait. Packages inside of the file wait if they are CommonJS.
 */
export function loadWhenUsed(code: string, isRare: (module: string) => boolean): string {
  let changed = code;
  for (const [line, name = "", module = ""] of code.matchAll(/^(?:let|const) (\w+) = require\("([^"]+)"\);$/gm)) {
    if (!isRare(module)) continue;
    changed = replaceUses(changed.replace(line, ""), name, `(require("${module}")).`) ?? changed;
  }
  for (const [begin, name = ""] of code.matchAll(/^var (import_\w+) = (?:\w+\.)?__commonJSMin\(.*$/gm)) {
    const end = "\n}))();\n";
    const at = changed.indexOf(end, changed.indexOf(begin));
    if (at < 0) continue;
    const waiting = `${changed.slice(0, at)}\n}));\n${changed.slice(at + end.length)}`;
    changed = replaceUses(waiting, name, `(${name}()).`) ?? changed;
  }
  return changed;
}

/** @returns undefined when something else is done with it than to ask for an export. */
function replaceUses(code: string, name: string, use: string): string | undefined {
  // After one dot the name is a property of something else; after three it is spread.
  const start = `(?<![\\w$"]|(?<!\\.\\.)\\.)`;
  const own = new RegExp(`${start}${name}(?![\\w$])`, "g");
  const uses = new RegExp(`${start}${name}\\.(?=[A-Za-z_])`, "g");
  const declared = code.match(new RegExp(`^var ${name} = `, "gm"))?.length ?? 0;
  if ((code.match(own)?.length ?? 0) !== (code.match(uses)?.length ?? 0) + declared) return undefined;
  return code.replaceAll(uses, use);
}
