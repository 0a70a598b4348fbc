import type { Need } from "./needs.ts";

export type Suite = Readonly<{
  name: string;
  /** A shell command, run from the root after a build. Its tests report through `node:test` or Vitest. */
  command: string;
  /** Its usual duration on two cores. The time limit follows from it. */
  seconds: number;
  /** `slow` runs with --all, and `release` only in the nightly run or by name. A `part` of another suite runs when a change selects it. */
  tier: "default" | "slow" | "release" | "part";
  /** The changes that select it: globs, and `@NAME` for the source of a package and of its dependencies. */
  inputs: readonly string[];
  /** On a machine that lacks one of these, any of its tests may be skipped. */
  needs?: readonly Need[];
  /** The tests that may be skipped `always`, or on a machine that lacks something. Any other skip fails the suite. */
  skips?: Readonly<Partial<Record<Need | "always", RegExp>>>;
  /** Suites that build into the same directory never run together, and one that locks the `machine` runs alone. */
  lock?: "machine" | "releases" | "clients" | "etcd";
  usesExecutable?: true;
}>;

export const needsOf = ({ needs = [], skips = {} }: Suite): Need[] =>
  [...needs, ...Object.keys(skips)].filter((need): need is Need => need !== "always");
