// What the objects of an archive can restore, worked out from the documented names and without the product's code.

type Described = Readonly<{ name: string; kind: string; timeline: string; first: number; last: number }>;

export type Stored = Described & {
  readonly owner: object | undefined;
  readonly storedMs: number;
  bytes: Uint8Array;
  state: "whole" | "never whole" | "damaged" | "lost";
  harmedMs?: number;
};

export function describeName(name: string): Described {
  const [, kind = "other", timeline = "", last] = /^v1\/(base|log|floor)\/\w+-(\w+)\/(\d+)/.exec(name) ?? [];
  return { name, kind, timeline, first: Number(/-f(\d+)-\w+\.qb$/.exec(name)?.[1] ?? last), last: Number(last) };
}

export const isData = ({ kind }: Described): boolean => kind === "base" || kind === "log";

/** The index below which retention has given up the log of the timeline that has these objects. */
export const floorOf = (own: readonly Stored[]): number =>
  Math.max(0, ...own.filter(({ kind }) => kind === "floor").map(({ last }) => last));

/**
 * The points of one timeline that its objects restore, as far as they are `usable` and retained. The state after an entry
 * has the entry's index. The moment of its revision has the negative index, and no base stands in for its segment.
 */
export function reachable(objects: readonly Stored[], timeline: string, usable: (one: Stored) => boolean): Set<number> {
  const own = objects.filter((one) => one.timeline === timeline);
  const floor = floorOf(own);
  const kept = own.filter((one) => usable(one) && one.last >= floor);
  const reached = new Set(kept.filter(({ kind }) => kind === "base").map(({ last }) => last));
  for (const { first, last } of kept.filter(({ kind }) => kind === "log").sort((a, b) => a.first - b.first))
    for (let index = first; index <= last; index++) if (reached.has(index - 1)) reached.add(index).add(-index);
  return reached;
}
