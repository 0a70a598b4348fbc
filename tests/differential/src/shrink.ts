/**
 * Removes ever smaller runs of steps for as long as the sequence still fails (delta debugging).
 * @param attempt runs a sequence. If that fails in the same way, it returns the steps up to the failure.
 * @param mayContinue is asked before each attempt.
 */
export async function shrink<Step>(
  failing: readonly Step[],
  attempt: (steps: readonly Step[]) => Promise<readonly Step[] | undefined>,
  mayContinue: () => boolean,
): Promise<readonly Step[]> {
  let steps = failing;
  for (let size = Math.ceil(steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    // The last step is the one that fails, so it stays.
    for (let from = 0; from < steps.length - 1 && mayContinue();) {
      const shorter = await attempt(steps.toSpliced(from, Math.min(size, steps.length - 1 - from)));
      if (shorter === undefined) from += size;
      else steps = shorter;
    }
  }
  return steps;
}

/** Step numbers in the form "1,4-7". */
export function formatNumbers(numbers: readonly number[]): string {
  const runs: [number, number][] = [];
  for (const number of numbers) {
    const last = runs.at(-1);
    if (last?.[1] === number - 1) last[1] = number;
    else runs.push([number, number]);
  }
  return runs.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join(",");
}

export function parseNumbers(text: string): Set<number> {
  const numbers = text.split(",").flatMap((run) => {
    const match = /^(\d+)(?:-(\d+))?$/.exec(run);
    if (match === null) throw new Error(`"${run}" is neither a step's number nor a range such as 4-7`);
    const from = Number(match[1]);
    return Array.from({ length: Number(match[2] ?? from) - from + 1 }, (_, index) => from + index);
  });
  return new Set(numbers);
}
