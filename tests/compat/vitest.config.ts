import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  // Each case starts a member: two at a time, and one file after the other, is what two cores carry.
  maxConcurrency: 2,
  fileParallelism: false,
  setupFiles: ["test/end-members.ts"],
});
