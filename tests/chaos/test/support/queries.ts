/** A metric as a query asks for it: `type="Put"` is a matcher, and is looked for as it stands. */
export type Asked = Readonly<{
  metric: string;
  matchers: readonly Readonly<{ label: string; is: string; value: string }>[];
}>;

/** What a query of Prometheus names. */
export type Named = Readonly<{ asked: readonly Asked[]; groupedBy: readonly string[] }>;

const token = /"(?:[^"\\]|\\.)*"|\[[^\]]*\]|[a-zA-Z_][\w:]*|\d[\w.]*|=~|!~|!=|[=<>]=?|[{}(),*/+-]|\S/g;
const groupings: ReadonlySet<string> = new Set(["by", "without", "on", "ignoring", "group_left", "group_right"]);
const operators: ReadonlySet<string> = new Set(["and", "or", "unless", "bool", "offset"]);
const isName = (text = ""): boolean => /^[a-zA-Z_]/.test(text);

/**
 * Reads the names in a query. It knows the words of the language, not its grammar.
 * @throws when brackets do not match.
 */
export function namesIn(query: string): Named {
  const tokens: readonly string[] = query.match(token) ?? [];
  const asked: Asked[] = [];
  const groupedBy: string[] = [];
  let depth = 0;
  for (let at = 0; at < tokens.length; at++) {
    const word = tokens[at] as string;
    if (word === "(") depth += 1;
    if (word === ")") depth -= 1;
    if (depth < 0 || word === "}") throw new Error(`brackets do not match: ${query}`);
    if (groupings.has(word)) {
      const end = tokens.indexOf(")", at);
      groupedBy.push(...tokens.slice(at + 2, end).filter(isName));
      at = end;
    } else if (isName(word) && !operators.has(word)) {
      const next = tokens[at + 1] ?? "";
      if (next === "(" || groupings.has(next)) continue; // a function
      const end = next === "{" ? tokens.indexOf("}", at) : at;
      if (end < 0) throw new Error(`brackets do not match: ${query}`);
      asked.push({ metric: word, matchers: matchersIn(tokens.slice(at + 2, end)) });
      at = end;
    }
  }
  if (depth !== 0) throw new Error(`brackets do not match: ${query}`);
  return { asked, groupedBy };
}

function matchersIn(tokens: readonly string[]): Asked["matchers"] {
  return tokens
    .join(" ")
    .split(" , ")
    .filter((text) => text !== "")
    .map((text) => {
      const [, label, is, value] = /^(\w+) (=|!=|=~|!~) "(.*)"$/.exec(text) ?? [];
      if (label === undefined || is === undefined || value === undefined) throw new Error(`not a matcher: ${text}`);
      return { label, is, value };
    });
}

/** The series in a text for Prometheus: for each name the labels of each series. */
export function seriesIn(text: string): Map<string, ReadonlyMap<string, string>[]> {
  const found = new Map<string, ReadonlyMap<string, string>[]>();
  for (const line of text.split("\n")) {
    const [, name, labels = ""] = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? \S+$/.exec(line) ?? [];
    if (name === undefined) continue;
    const pairs = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)];
    const series = new Map(pairs.map(([, label = "", value = ""]) => [label, value]));
    found.set(name, [...(found.get(name) ?? []), series]);
  }
  return found;
}
