// Spans and attributes have no table in the code, so their page is written by hand and compared with the source.
import { productSources, type Repository } from "./repository.ts";

/** Source that starts a span, sets an attribute, or builds attributes or events for another file. */
const tracingSource =
  /startSpan\(|new OperationSpans\(|setAttributes?\(|#(telemetry|spans)\.start\(|startPastWait\(|: InternalOperation \{|function memberAttributes\(|class RpcConventions|function lineOf\(/;
const dottedName = "[a-z]+(?:\\.[a-z][a-z_-]*)+";

/** One line for each name of a span or attribute that only the source or only the page's tables have. */
export function spanListProblems(repository: Repository, pagePath: string): string[] {
  const inSource = new Map<string, string>();
  for (const path of productSources(repository)) {
    const source = repository.read(path);
    if (tracingSource.test(source)) for (const name of namesIn(source)) inSource.set(name, path);
  }
  const rows = repository.read(pagePath).match(/^\|.*$/gm) ?? [];
  const onPage = new Set(captures(rows.join("\n"), `\`(${dottedName})\``));
  return [
    ...[...inSource].filter(([name]) => !onPage.has(name)).map(([name, path]) => `lacks ${name} of ${path}`),
    ...[...onPage].filter((name) => !inSource.has(name)).map((name) => `lists ${name}, which the source lacks`),
  ].map((problem) => `${pagePath}: ${problem}`);
}

function namesIn(source: string): string[] {
  // Metric definitions have dotted names too, in the property `name`, and so do the arguments that a check names.
  const literals = captures(source, `(?<!\\bname: )"(?!options\\.)(${dottedName})"`);
  // A name such as `lease.${operation}` takes each value of that parameter's union type.
  const templates = [...source.matchAll(/`([a-z]+)\.\$\{(\w+)\}`/g)].flatMap(([, prefix, parameter]) =>
    captures(source, `\\b${parameter}: ((?:"[a-z-]+"(?: \\| )?)+)`)
      .flatMap((union) => captures(union, '"([a-z-]+)"'))
      .map((value) => `${prefix}.${value}`),
  );
  return [...literals, ...templates];
}

function captures(text: string, pattern: string): string[] {
  return [...text.matchAll(new RegExp(pattern, "g"))].map(([, capture = ""]) => capture);
}
