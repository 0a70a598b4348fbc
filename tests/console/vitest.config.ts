import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ expect: { poll: { timeout: Number(process.env.HANG_MS ?? 120_000) } } });
