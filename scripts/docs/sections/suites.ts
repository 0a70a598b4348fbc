import { areas, suites } from "../../suites/table.ts";
import { code, type Sections, table } from "../markdown.ts";

export function suiteSections(): Sections {
  const rows = Object.entries(areas).map(([area, [names]]) => {
    const listed = suites.filter(({ name }) => names.split(" ").includes(name)).sort((a, b) => a.seconds - b.seconds);
    return [area, listed.map(({ name, seconds }) => `${code(name)} (${Math.ceil(seconds / 60)})`).join(", ")];
  });
  return { suites: table(["change", "most relevant suites"], rows) };
}
