import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig();
