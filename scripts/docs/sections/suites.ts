import { areas, suites } from "../../suites/table.ts";
import { code, type Sections, table } from "../markdown.ts";

export function suiteSections(): Sections {
  const rows = Object.entries(areas).map(([area, [names]]) => {
    const listed = suites.filter(({ name }) => names.split(" ").includes(name)).sort((a, b) => a.seconds - b.seconds);
    return [area, listed.map(({ name, seconds }) => `${code(name)} (${Math.ceil(seconds / 60)})`).join(", ")];
  });
  return { suites: table(["change", "most relevant suites"], rows) };
}

export function suiteListSections(): Sections {
  const rows = suites
    .toSorted((a, b) => a.name.localeCompare(b.name, "en"))
    .map(({ name, tier, seconds, command, needs = [] }) => [
      code(name),
      tier,
      String(Math.ceil(seconds / 60)),
      code(command),
      needs.join(", "),
    ]);
  return { suites: table(["suite", "tier", "minutes", "command", "needs"], rows) };
}
