import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  // Loading all sources anew for each file would double the time of `npm test`.
  isolate: process.env.QUORATE_TESTS !== "quick",
  restoreMocks: true,
  unstubEnvs: true,
  long: [
    "test/threads/front-threads.test.ts",
    "test/member/{many,crashes}.test.ts",
    // These measure the memory of their own process, so they cannot share it with other files.
    "test/ports/{spare-memory,resident-file}.test.ts",
  ],
});
