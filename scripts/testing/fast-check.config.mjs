// What tests get when they import "fast-check" (see shared-config.mjs): the library with a fixed
// default seed, so that a failure repeats. SEED overrides it.
import * as fc from "../../node_modules/fast-check/lib/fast-check.js";

// biome-ignore lint/performance/noReExportAll: This file stands in for the whole library.
export * from "../../node_modules/fast-check/lib/fast-check.js";

const seed = Number(process.env.SEED || 1);
if (!Number.isSafeInteger(seed)) throw new Error(`SEED must be an integer, not "${process.env.SEED}"`);
// Without the second setting, a `maxLength` above about ten has no effect.
fc.configureGlobal({ seed, defaultSizeToMaxWhenMaxSpecified: true });

/** `npm test` runs the first fifth of each property's cases. Every other command runs all of them. */
const share = process.env.QUORATE_TESTS === "quick" ? 1 / 5 : 1;

export const assert = (property, parameters) =>
  fc.assert(property, { ...parameters, numRuns: Math.ceil((parameters?.numRuns ?? 100) * share) });
