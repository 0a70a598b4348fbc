// Each module lists the names of its options, for callers that no compiler has checked. `satisfies` with these types keeps
// each list equal to the type of the options.
import type { CallOptions } from "./call-options.js";

/** An object whose keys are the names of options. A value is the `typeof` to require, or "any" if its user checks it. */
export type OptionNames = Readonly<Record<string, "boolean" | "function" | "any">>;
export type AllNames<Options> = Record<keyof Options, OptionNames[string]>;
/** The options that a method has beside those of every call. */
export type OwnNames<Options> = AllNames<Omit<Options, keyof CallOptions>>;

export const callNames = {
  signal: "any",
  timeoutMs: "any",
  endpoint: "any",
  hasLeader: "boolean",
  retryWrites: "any",
  metadata: "any",
} satisfies AllNames<CallOptions>;
