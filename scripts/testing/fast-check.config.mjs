// What tests get when they import "fast-check" (see shared-config.mjs): the library with a fixed
// default seed, so that a failure repeats. SEED overrides it.
import { createRequire } from "node:module";

const fc = createRequire(import.meta.url)("fast-check");
const seed = Number(process.env.SEED || 1);
if (!Number.isSafeInteger(seed)) throw new Error(`SEED must be an integer, not "${process.env.SEED}"`);
// Without the second setting, a `maxLength` above about ten has no effect.
fc.configureGlobal({ seed, defaultSizeToMaxWhenMaxSpecified: true });

/** `npm test` runs the first fifth of each property's cases. Every other command runs all of them. */
const share = process.env.QUORATE_TESTS === "quick" ? 1 / 5 : 1;
const shortened = (run) => (property, parameters) =>
  run(property, { ...parameters, numRuns: Math.ceil((parameters?.numRuns ?? 100) * share) });

export default { ...fc, assert: shortened(fc.assert) };
