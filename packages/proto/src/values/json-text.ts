/** Longer values are not parsed as JSON, because formatting them would take too long. */
const formattedLengthMax = 300_000;

export function isJson(text: string): boolean {
  if (text.length > formattedLengthMax) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Matches one JSON token: a string, a punctuation character, or any other literal. */
const tokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/** Removes the white space between the tokens of JSON. */
export function compactJson(text: string): string {
  return (text.match(tokens) ?? []).join("");
}

/**
 * Pretty-prints JSON by changing only white space. Unlike parsing it, this keeps all digits of numbers and duplicate
 * names.
 */
export function prettyPrintJson(text: string): string {
  const all = text.match(tokens) ?? [];
  let depth = 0;
  let formatted = "";
  const line = (): string => `\n${"  ".repeat(depth)}`;
  for (const [at, token] of all.entries()) {
    const closes = token === "}" || token === "]";
    const wasOpened = all[at - 1] === "{" || all[at - 1] === "[";
    if (closes) depth -= 1;
    if (closes ? !wasOpened : wasOpened) formatted += line();
    formatted += token;
    if (token === "{" || token === "[") depth += 1;
    else if (token === ",") formatted += line();
    else if (token === ":") formatted += " ";
  }
  return formatted;
}
