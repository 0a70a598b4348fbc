import { globSync, readFileSync } from "node:fs";
import { type Profiler, Session } from "node:inspector/promises";

const repository = new URL("../../../", import.meta.url);
/** The percentage of the lines of each folder that the simulation has to reach. */
const goals = { "packages/mvcc/src": 85, "packages/features/src": 60 };

/**
 * Starts V8's block coverage. Call it before the product is loaded.
 * @returns a function that prints the result, and tells whether the goals were reached.
 */
export async function startCoverage(say: (line: string) => void): Promise<() => Promise<boolean>> {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post("Profiler.takePreciseCoverage");
    let isReached = true;
    for (const [folder, goal] of Object.entries(goals)) {
      const files = globSync("**/*.ts", { cwd: new URL(folder, repository) }).map((name) => {
        const url = new URL(`${folder.replace("/src", "/dist")}/${name.replace(/ts$/, "js")}`, repository);
        return {
          name,
          ...countLines(
            readFileSync(url, "utf8"),
            result.find((script) => script.url === url.href),
          ),
        };
      });
      const lines = files.reduce((sum, file) => sum + file.lines, 0);
      const percent = 100 - (100 * files.reduce((sum, file) => sum + file.missed, 0)) / lines;
      const worst = files.sort((a, b) => b.missed - a.missed).slice(0, 12);
      say(
        `${folder}: ${percent.toFixed(1)}% of ${lines} lines${percent < goal ? `; FAILED, the goal is ${goal}%` : ""}`,
      );
      say(`  most lines missed: ${worst.map(({ name, missed }) => `${name} ${missed}`).join(", ")}`);
      isReached &&= percent >= goal;
    }
    return isReached;
  };
}

/** Counts compiled lines without comments and blank lines. A line is missed if its first character has not run. */
function countLines(code: string, script: Profiler.ScriptCoverage | undefined): { lines: number; missed: number } {
  const hasRun = new Uint8Array(code.length);
  const ranges = script?.functions.flatMap((one) => one.ranges) ?? [];
  // Ranges nest, and the innermost one decides.
  ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  for (const { count, startOffset, endOffset } of ranges) hasRun.fill(Math.sign(count), startOffset, endOffset);
  const starts = Array.from(code.matchAll(/^ *(?!\/[/*]|\*[\s/])(?=\S)/gm), (line) => line.index + line[0].length);
  return { lines: starts.length, missed: starts.filter((at) => hasRun[at] === 0).length };
}
