import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ long: ["test/store/s3-server.test.ts"] });
