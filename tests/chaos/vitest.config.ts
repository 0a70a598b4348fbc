import { defaultExclude } from "vitest/config";
import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

/** This file is a slow suite of its own, so it runs only when it is named. */
const slow = "test/noisy-traces.test.ts";

export default sharedConfig({
  exclude: process.argv.includes(slow) ? defaultExclude : [...defaultExclude, slow],
  long: ["test/**/*.test.ts"],
  fileParallelism: false,
  setupFiles: ["test/end-members.ts"],
});
