import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  // Tests build their own state. Loading all sources anew for each file would double the time.
  isolate: false,
  restoreMocks: true,
  unstubEnvs: true,
  long: ["test/threads/front-threads.test.ts", "test/member/{many,crashes}.test.ts"],
});
