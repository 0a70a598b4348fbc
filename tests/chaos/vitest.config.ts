import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  long: ["test/**/*.test.ts"],
  fileParallelism: false,
  setupFiles: ["test/end-members.ts"],
});
