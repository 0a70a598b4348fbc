import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  long: ["test/{plants,maintenance,found,shrink,joins,start-crashes}.test.ts"],
  fileParallelism: false,
});
