// Draws mutants with StrykerJS's instrumenter, and places only those in the sources.
import { createHash } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";

type Position = Readonly<{ line: number; column: number }>;
type Range = Readonly<{ start: Position; end: Position }>;
type StrykerFile = Readonly<{ name: string; content: string; mutate: true | Range[] }>;
type StrykerMutant = Readonly<{ id: string; fileName: string; location: Range; replacement: string }>;
type Instrumented = Readonly<{ files: StrykerFile[]; mutants: StrykerMutant[] }>;

/** Its `id` is a hash of its file's name and of its text, so it stays the same when other lines change. */
export type Mutant = Omit<StrykerMutant, "id"> & Readonly<{ id: string; original: string }>;

const hash = (...parts: unknown[]): string => createHash("sha256").update(parts.join("\n")).digest("hex");
const keyOf = ({ fileName, location, replacement }: Mutant | StrykerMutant): string =>
  JSON.stringify([fileName, location, replacement]);

function instrument(files: StrykerFile[]): Promise<Instrumented> {
  const { Instrumenter } = createRequire(join(import.meta.dirname, "stryker/"))("@stryker-mutator/instrumenter");
  const logger = { debug() {}, info() {}, warn: console.warn, isDebugEnabled: () => false };
  const options = { plugins: null, excludedMutations: [], ignorers: [], noHeader: true };
  return new Instrumenter(logger).instrument(files, options);
}

/** Every mutant of Stryker's default mutators. */
export async function mutantsIn(sources: ReadonlyMap<string, string>): Promise<Mutant[]> {
  const all: Mutant[] = [];
  for (const [name, content] of sources) {
    const lines = content.split("\n");
    const repeats = new Map<string, number>();
    for (const mutant of (await instrument([{ name, content, mutate: true }])).mutants) {
      const { start, end } = mutant.location;
      const text = [...lines.slice(start.line, end.line), lines[end.line]?.slice(0, end.column)].join("\n");
      const original = text.slice(start.column);
      const key = hash(name, text.trim(), original, mutant.replacement);
      repeats.set(key, (repeats.get(key) ?? 0) + 1);
      all.push({ ...mutant, original, id: hash(key, repeats.get(key)).slice(0, 10) });
    }
  }
  return all;
}

export function draw(all: readonly Mutant[], seed: string, count: number): Mutant[] {
  const ranked = all.map((mutant) => ({ mutant, rank: hash(seed, mutant.id) }));
  ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1));
  return ranked.slice(0, count).map(({ mutant }) => mutant);
}

/** @returns the changed sources, in which each mutant asks `switch.mjs` whether it is active. */
export async function place(
  sources: ReadonlyMap<string, string>,
  sample: readonly Mutant[],
): Promise<Map<string, string>> {
  const { files, mutants } = await instrument(
    [...Map.groupBy(sample, ({ fileName }) => fileName)].map(([name, inFile]) => {
      return { name, content: sources.get(name) as string, mutate: inFile.map(({ location }) => location) };
    }),
  );
  const sampled = new Map(sample.map((mutant) => [keyOf(mutant), mutant.id]));
  const ids = new Map(mutants.map((mutant) => [mutant.id, sampled.get(keyOf(mutant))]));
  const placed = new Set(ids.values());
  const lost = sample.find(({ id }) => !placed.has(id));
  if (lost !== undefined) throw new Error(`Stryker did not place ${describeMutant(lost)}`);
  // A range also gets the mutants that are nested in it. They stay switched off.
  const switchOf = (_: string, id: string): string => (ids.get(id) ? `isMutantActive("${ids.get(id)}")` : "false");
  const header = `import { isMutantActive } from ${JSON.stringify(join(import.meta.dirname, "switch.mjs"))};\n`;
  return new Map(
    files.map(({ name, content }) => [
      name,
      header + content.replace(/stryMutAct_\w+\("(\d+)"\)/g, switchOf).replace(/stryCov_\w+\([^)]*\)/g, "0"),
    ]),
  );
}

export function describeMutant({ id, fileName, location, original, replacement }: Mutant): string {
  const short = (text: string): string => text.replace(/\s+/g, " ").slice(0, 120);
  return `${id} ${fileName}:${location.start.line + 1}: ${short(original)} -> ${short(replacement)}`;
}
