// @ts-check
import { fileURLToPath } from "node:url";
import { defaultExclude } from "vitest/config";

/** Only a test that hangs reaches this limit, however busy the machine is. */
const hangMs = 600_000;

/**
 * For packages with many test files, where loading the sources again for each file is much of the time of `npm test`.
 * Their tests must not depend on a fresh process.
 */
export const sharedProcess = { isolate: process.env.QUORATE_TESTS !== "quick", restoreMocks: true, unstubEnvs: true };

/**
 * The Vitest configuration of every package.
 * @param {import("vitest/config").TestUserConfig & { long?: string[] }} [settings] the package's own. `long` has
 *   the patterns of the files that `npm test` leaves to `npm run test:long`; a package's own `test` runs all files.
 * @returns {import("vitest/config").ViteUserConfig}
 */
export function sharedConfig({ long = [], ...test } = {}) {
  const selection = {
    quick: { exclude: [...defaultExclude, ...long], passWithNoTests: long.length > 0 },
    long: { include: long, passWithNoTests: long.length === 0 },
  }[process.env.QUORATE_TESTS ?? ""];
  return {
    resolve: { alias: { "fast-check": fileURLToPath(new URL("fast-check.config.mjs", import.meta.url)) } },
    test: {
      testTimeout: hangMs,
      hookTimeout: hangMs,
      expect: { poll: { timeout: hangMs } },
      coverage: { include: ["src/**/*.{ts,tsx}"], exclude: ["src/gen/**"], reporter: ["text", "html"] },
      ...selection,
      ...test,
    },
  };
}
