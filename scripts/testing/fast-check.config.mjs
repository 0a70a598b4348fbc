// What tests get when they import "fast-check" (see shared-config.mjs): the library with a fixed
// default seed, so that a failure repeats. SEED overrides it.
import { createRequire } from "node:module";

const fc = createRequire(import.meta.url)("fast-check");
const seed = Number(process.env.SEED || 1);
if (!Number.isSafeInteger(seed)) throw new Error(`SEED must be an integer, not "${process.env.SEED}"`);
fc.configureGlobal({ seed });

export default fc;
