import { sharedConfig, sharedProcess } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ ...sharedProcess, long: ["test/kill.test.ts", "test/many-seeds.test.ts"] });
