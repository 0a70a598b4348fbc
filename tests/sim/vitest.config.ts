import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  long: ["test/{plants,maintenance,found,shrink,joins,second-store,start-crashes,large-counters,long-life}.test.ts"],
  fileParallelism: false,
});
