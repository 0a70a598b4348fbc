/** The inputs of a decision. Each has named values. */
type Inputs = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** One value of each input. */
export type Case<Given extends Inputs> = { readonly [Name in keyof Given]: Given[Name][keyof Given[Name]] };

type Row = Readonly<{ cells: readonly string[]; outcome: string }>;

/**
 * Runs `decide` for every combination of the inputs, and prints one table for each of its results. Rows with the same
 * outcome are merged: a cell lists its values with commas, and an input that does not matter is left out.
 */
export async function decisionTables<Given extends Inputs>(
  inputs: Given,
  decide: (given: Case<Given>) => Promise<Readonly<Record<string, string>>>,
): Promise<string> {
  const columns = Object.entries(inputs);
  const combinations = columns.reduce<string[][]>(
    (rows, [, values]) => rows.flatMap((cells) => Object.keys(values).map((value) => [...cells, value])),
    [[]],
  );
  const tables = new Map<string, Row[]>();
  for (const cells of combinations) {
    const given = Object.fromEntries(columns.map(([name, values], at) => [name, values[cells[at] as string]]));
    for (const [result, outcome] of Object.entries(await decide(given as Case<Given>))) {
      if (!tables.has(result)) tables.set(result, []);
      tables.get(result)?.push({ cells, outcome });
    }
  }
  const lines = [`${combinations.length} combinations of:`];
  for (const [name, values] of columns) lines.push(`  ${name}: ${Object.keys(values).join(", ")}`);
  for (const [result, rows] of tables) {
    const merged = columns.reduceRight((left, [, values], at) => merge(left, at, Object.keys(values)), rows);
    lines.push("", `# ${result}`);
    for (const [outcome, group] of Map.groupBy(merged, (row) => row.outcome)) {
      lines.push(outcome, ...group.map(({ cells }) => `    ${describe(cells, Object.keys(inputs))}`));
    }
  }
  return `${lines.join("\n")}\n`;
}

function merge(rows: readonly Row[], at: number, all: readonly string[]): Row[] {
  const groups = Map.groupBy(rows, ({ cells, outcome }) => `${cells.with(at, "").join(" ")} ${outcome}`);
  return [...groups.values()].map((group) => {
    const { cells, outcome } = group[0] as Row;
    const values = group.length === all.length ? "*" : group.map((row) => row.cells[at]).join(",");
    return { cells: cells.with(at, values), outcome };
  });
}

function describe(cells: readonly string[], names: readonly string[]): string {
  return cells.flatMap((cell, at) => (cell === "*" ? [] : `${names[at]}=${cell}`)).join(" ") || "always";
}
