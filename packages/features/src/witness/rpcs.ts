import type { Rpcs } from "@quorate/core/contract";
import { WitnessAddRequest, WitnessRemoveRequest, WitnessStatusRequest } from "@quorate/proto";

const service = "/quoratepb.Witness/";

export const witnessRpcs = {
  // Like other changes of the members, these wait for a quorum as long as their caller does.
  add: { path: `${service}Add`, request: WitnessAddRequest, permission: "admin", duration: "long" },
  remove: { path: `${service}Remove`, request: WitnessRemoveRequest, permission: "admin", duration: "long" },
  status: { path: `${service}Status`, request: WitnessStatusRequest, permission: "admin" },
} as const satisfies Rpcs;
