import { floors } from "../allowed.mjs";
import { resolveRelative } from "../workspace.mjs";

/**
 * Folders of one package stand above each other, as `floors` lists them. A file may import from its own folder and from
 * those below, so that a reader who goes down never comes back up. Imports of types count.
 */
export function checkFolders({ facts }, report) {
  for (const [root, order] of Object.entries(floors)) {
    for (const [file, fact] of facts) {
      if (!file.startsWith(`${root}/`)) continue;
      const own = placeOf(file.slice(root.length + 1), order);
      if (own === undefined) {
        report(file, 1, "folder-edge", `${folderOf(file)} is not in the table of folders`);
        continue;
      }
      for (const { specifier, line } of fact.imports) {
        if (!specifier.startsWith(".")) continue;
        const target = resolveRelative(file, specifier);
        if (!target.startsWith(`${root}/`)) continue; // reported as a way out of the package
        const other = placeOf(target.slice(root.length + 1).replace(/\.js$/, ".ts"), order);
        if (other === undefined || other.name === own.name || other.floor > own.floor) continue;
        const where = other.floor === own.floor ? "beside" : "above";
        report(file, line, "folder-edge", `${own.name} may not use ${other.name}, which is ${where} it`);
      }
    }
  }
}

/** Which floor a file is on: its own name is looked for first, then its folder's. `name/` includes the subfolders. */
function placeOf(path, order) {
  return [path, folderOf(path), `${path.split("/")[0]}/`]
    .map((name) => ({ name, floor: order.findIndex((names) => [names].flat().includes(name)) }))
    .find(({ floor }) => floor >= 0);
}

function folderOf(path) {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}
