/** Reports what Biome has no rule for: URLs taken for paths, tests skipped without a reason, and TODOs without an issue. */
export function checkSyntax({ facts }, report) {
  for (const [file, fact] of facts) {
    for (const error of fact.errors) report(file, error.line, "syntax", error.text);
    for (const line of fact.urlPathnames) {
      report(file, line, "url-pathname", "use `fileURLToPath`: in a folder with a space the pathname is no path");
    }
    for (const line of fact.unexplainedSkips) {
      report(file, line, "skipped-test", "say why in a comment on this line or the one above");
    }
    for (const todo of fact.todos) report(file, todo.line, "todo", `needs an issue number: ${todo.text}`);
  }
}
