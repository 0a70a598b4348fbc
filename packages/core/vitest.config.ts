import { sharedConfig } from "../../scripts/testing/shared-config.mjs";

export default sharedConfig({ long: ["test/{snapshot/overlaps,witness/claims,origin/search}.test.ts"] });
