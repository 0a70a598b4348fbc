import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ fileParallelism: false, setupFiles: ["test/end-members.ts"] });
