import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  // Each case starts a member: two at a time, and one file after the other, is what two cores carry.
  maxConcurrency: 2,
  fileParallelism: false,
  // The recorded cases and most tests with real processes. `npm test` keeps a start and the stored data.
  long: ["test/{replay,ctl,history,clients}/*.test.ts", "test/process/!(start-and-stop|stored-data).test.ts"],
  setupFiles: ["test/end-members.ts"],
});
