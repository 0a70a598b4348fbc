import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ long: ["test/kill.test.ts", "test/many-seeds.test.ts", "test/stored-data.test.ts"] });
