import type { Rpcs } from "@quorate/core/contract";
import { MigrationFinishRequest, MigrationStatusRequest } from "@quorate/proto";

const service = "/quoratepb.Migration/";

export const migrationRpcs = {
  // Hashing a large database takes longer than the request timeout. With `isAbandonable`, the handler learns when the
  // caller has gone.
  status: {
    path: `${service}Status`,
    request: MigrationStatusRequest,
    permission: "admin",
    duration: "long",
    isAbandonable: true,
  },
  finish: {
    path: `${service}Finish`,
    request: MigrationFinishRequest,
    permission: "admin",
    duration: "long",
    isAbandonable: true,
  },
} as const satisfies Rpcs;
