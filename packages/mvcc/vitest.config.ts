import { sharedConfig, sharedProcess } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig(sharedProcess);
