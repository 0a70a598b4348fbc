/** Starts `run` at each interval until `end`, whether or not earlier runs have finished, and then waits for them all. */
export async function repeat(
  everyMs: number,
  end: Promise<void>,
  run: (step: number) => Promise<unknown>,
): Promise<void> {
  const runs: Promise<unknown>[] = [];
  const timer = setInterval(() => runs.push(run(runs.length)), everyMs);
  await end.finally(() => clearInterval(timer));
  await Promise.all(runs);
}
