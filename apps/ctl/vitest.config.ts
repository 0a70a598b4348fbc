import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  long: ["test/commands/bad-values.test.ts"],
  // Run alone, the package can use every core. Vitest would leave one idle.
  ...(process.env.QUORATE_TESTS === undefined && { maxWorkers: "100%" }),
});
