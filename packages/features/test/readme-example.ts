import { featureRpcs } from "@quorate/features";

// Features declare their RPCs as data, which the API layer registers.
console.log(featureRpcs.some(({ path }) => path === "/etcdserverpb.Maintenance/Defragment")); // true
