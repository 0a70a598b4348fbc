import { defaultExclude } from "vitest/config";
import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

// The suite that starts SeaweedFS is in neither `npm test` nor `npm run test:long`: `.ci/run s3` runs it.
const isSelected = process.env.QUORATE_TESTS !== undefined;

export default sharedConfig(isSelected ? { exclude: [...defaultExclude, "test/store/s3-server.test.ts"] } : {});
