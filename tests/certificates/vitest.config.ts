import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({
  long: [
    "test/recorded.test.ts",
    "test/replayed-chain.test.ts",
    "test/command-line.test.ts",
    "test/many-clients.test.ts",
  ],
});
