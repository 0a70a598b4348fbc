export type Model<State> = Readonly<{
  start: State;
  /** Equal for states that behave alike. */
  keyOf(state: State): string;
  next(state: State): Iterable<readonly [step: string, state: State]>;
  harmIn(state: State): string | undefined;
}>;

export type Outcome = Readonly<{
  states: number;
  /** The names of all steps that were possible somewhere. */
  steps: ReadonlySet<string>;
  harm?: string;
  /** A shortest way to the harm. */
  trace?: readonly string[];
}>;

type Path = Readonly<{ step: string; before: Path }> | undefined;

/** Visits every reachable state, breadth first, until one shows a harm. */
export function search<State>({ start, keyOf, next, harmIn }: Model<State>): Outcome {
  const seen = new Set([keyOf(start)]);
  const steps = new Set<string>();
  for (let level: [State, Path][] = [[start, undefined]]; level.length > 0;) {
    const following: typeof level = [];
    for (const [from, before] of level)
      for (const [step, state] of next(from)) {
        steps.add(step);
        if (seen.size === seen.add(keyOf(state)).size) continue;
        const harm = harmIn(state);
        if (harm !== undefined) return { states: seen.size, steps, harm, trace: stepsOf({ step, before }) };
        following.push([state, { step, before }]);
      }
    level = following;
  }
  return { states: seen.size, steps };
}

function stepsOf(path: Path): string[] {
  return path === undefined ? [] : [...stepsOf(path.before), path.step];
}
