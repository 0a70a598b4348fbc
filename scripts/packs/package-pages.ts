// Makes the links of a package's README work where the package is installed.
import { posix } from "node:path";
import { replaceLinks } from "../docs/parse-page.ts";
import type { Repository } from "../docs/repository.ts";

/** The folder of a tarball that holds files from elsewhere in the repository, under their own paths. */
const copiesFolder = "repository";

/** A file for the tarball: new text, or a copy of a file of the repository. */
export type PackedFile = Readonly<{ text: string } | { copyOf: string }>;

/**
 * The README of a package, and every file that it links to, by their paths in the tarball. In those
 * files, a link to something that the tarball lacks becomes plain text with the repository's path.
 * @param directory of the package, from the repository's root.
 * @param shipped the files and folders of the package that the tarball has anyway.
 */
export function pagesOf(
  repository: Repository,
  directory: string,
  shipped: readonly string[],
): Map<string, PackedFile> {
  const readme = `${directory}/README.md`;
  const isShipped = (path: string): boolean => shipped.some((one) => isWithin(path, `${directory}/${one}`));
  const placeOf = (path: string): string =>
    isShipped(path) ? posix.relative(directory, path) : posix.join(copiesFolder, path);

  const targetOf = (from: string, link: string): Readonly<{ path: string; hash: string }> | undefined => {
    if (/^([a-z][a-z0-9+.-]*:|\/\/|#)/i.test(link)) return undefined;
    const { pathname, hash } = new URL(link, `file:///${from}`);
    const path = decodeURIComponent(pathname).replaceAll(/^\/|\/$/g, "");
    const folderPage = posix.join(path, "README.md");
    return { path: repository.paths.includes(folderPage) ? folderPage : path, hash };
  };

  const included = new Set([readme]);
  replaceLinks(repository.read(readme), (link) => {
    const target = targetOf(readme, link.target);
    if (target === undefined || isShipped(target.path)) return link.source;
    for (const path of repository.paths) if (isWithin(path, target.path)) included.add(path);
    return link.source;
  });

  const relinked = (from: string): string =>
    replaceLinks(repository.read(from), (link) => {
      const target = targetOf(from, link.target);
      if (target === undefined) return link.source;
      const isThere = isShipped(target.path) || [...included].some((path) => isWithin(path, target.path));
      if (!isThere) return `${link.text} (\`${target.path}\` in the repository)`;
      const relative = posix.relative(posix.dirname(placeOf(from)), placeOf(target.path)) || ".";
      return `${link.source.slice(0, link.source.lastIndexOf("]("))}](${encodeURI(relative)}${target.hash})`;
    });

  return new Map(
    [...included].map((path) => [placeOf(path), path.endsWith(".md") ? { text: relinked(path) } : { copyOf: path }]),
  );
}

function isWithin(path: string, place: string): boolean {
  return path === place || path.startsWith(`${place}/`);
}
