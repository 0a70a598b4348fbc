import { fileURLToPath } from "node:url";

/** Only a test that hangs reaches this limit, however busy the machine is. */
const hangMs = 600_000;

/**
 * The Vitest configuration of every package.
 * @param {import("vitest/config").TestUserConfig} [test] the package's own settings.
 * @returns {import("vitest/config").ViteUserConfig}
 */
export function sharedConfig(test = {}) {
  return {
    resolve: { alias: { "fast-check": fileURLToPath(new URL("fast-check.config.mjs", import.meta.url)) } },
    test: { testTimeout: hangMs, hookTimeout: hangMs, expect: { poll: { timeout: hangMs } }, ...test },
  };
}
