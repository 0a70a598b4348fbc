import { posix } from "node:path";
import { parsePage } from "./parse-page.ts";
import type { Repository } from "./repository.ts";

/** A page for users or contributors, named from the repository's root. It may follow `../`, but no other directory. */
const manualPath = /(?<![\w-]|[\w-]\/)(?:docs|contributing)\/[\w/-]+\.md(?:#[\w-]+)?/g;
const sourceFile = /\.([cm]?[jt]sx?|json|ya?ml|sh|go|py|proto|service|html)$|(^|\/)[^./]+$/;

/**
 * One line for each relative link, image or anchor in Markdown that leads nowhere, and for each page
 * of the manual that code or a source file names and that does not exist. URLs are not fetched.
 */
export function brokenLinks(repository: Repository): string[] {
  const checked = repository.paths.filter((path) => !path.split("/").includes("testdata"));
  const pages = new Map(
    checked.filter((path) => path.endsWith(".md")).map((path) => [path, parsePage(repository.read(path))]),
  );
  const existing = new Set(repository.paths.flatMap(withParents));

  const problemOf = (from: string, link: string): string | undefined => {
    const url = new URL(link, `file:///root/${from}`);
    const absolute = decoded(url.pathname);
    const path = link.startsWith("/") ? absolute : posix.relative("/root", absolute);
    const target = posix.join(".", path).replace(/\/$/, "");
    if (!existing.has(target)) return "no such file";
    const page = pages.get(target) ?? pages.get(posix.join(target, "README.md"));
    const anchor = decoded(url.hash.slice(1));
    return anchor === "" || page === undefined || page.anchors.has(anchor) ? undefined : "no such anchor";
  };

  const problems = checked.flatMap((path) => {
    const page = pages.get(path);
    const source = page?.code ?? (sourceFile.test(path) ? repository.read(path) : "");
    const mentions = source.match(manualPath) ?? [];
    const relative = (page?.links ?? []).filter((link) => !/^([a-z][a-z0-9+.-]*:|\/\/)/i.test(link));
    return [
      ...relative.map((link) => [link, problemOf(path, link)]),
      ...mentions.map((link) => [link, problemOf("", link)]),
    ].flatMap(([link, problem]) => (problem === undefined ? [] : [`${path}: ${link}: ${problem}`]));
  });
  return [...new Set(problems)];
}

/** A path and all directories above it. */
function withParents(path: string): string[] {
  return path === "." ? [path] : [path, ...withParents(posix.dirname(path))];
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // a percent sign that is no escape
  }
}
