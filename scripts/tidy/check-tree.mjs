import { readFacts } from "./facts.mjs";
import { checkEdges } from "./rules/edges.mjs";
import { checkErrorCodes } from "./rules/error-codes.mjs";
import { checkFolders } from "./rules/folders.mjs";
import { checkForbidden } from "./rules/forbidden.mjs";
import { checkMajorities } from "./rules/majorities.mjs";
import { checkOrigin } from "./rules/origin.mjs";
import { checkPackages } from "./rules/packages.mjs";
import { checkScripts } from "./rules/scripts.mjs";
import { checkFileNames } from "./rules/file-names.mjs";
import { checkSyntax } from "./rules/syntax.mjs";
import { listWorkspace } from "./workspace.mjs";

const rules = [
  checkFileNames,
  checkSyntax,
  checkForbidden,
  checkMajorities,
  checkOrigin,
  checkErrorCodes,
  checkEdges,
  checkFolders,
  checkPackages,
  checkScripts,
];

/**
 * All rules over one tree of files.
 * @param {Map<string, string>} tree path to text
 * @returns {{ file: string, line: number, rule: string, text: string }[]} ordered by file, then line
 */
export function checkTree(tree) {
  const facts = new Map();
  for (const [file, text] of tree) {
    if (/\.(ts|mts|cts|tsx|js|mjs|cjs|jsx)$/.test(file)) facts.set(file, readFacts(file, text));
  }
  const context = { tree, facts, packages: listWorkspace(tree) };
  const problems = [];
  const report = (file, line, rule, text) => problems.push({ file, line, rule, text });
  for (const rule of rules) rule(context, report);
  return problems.sort((a, b) => (a.file === b.file ? a.line - b.line : a.file < b.file ? -1 : 1));
}
