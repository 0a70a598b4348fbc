import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ long: ["test/direct-socket-io.test.ts", "test/peers/{rejection,trouble}.test.ts"] });
