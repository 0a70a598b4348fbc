import { MigrationFinishRequest, MigrationStatusRequest } from "@quorate/proto";
import type { GrpcServices } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { decodeRequest, type Front } from "./front.js";

const service = "/quoratepb.Migration/";

/** Reports on a migration from etcd, and finishes it. */
export function registerMigration(services: GrpcServices, front: Front): void {
  services.unary(`${service}Status`, (call, message) => {
    const request = decodeRequest(call, MigrationStatusRequest, message);
    if (request === undefined) return;
    const { compareHashes: comparesHashes } = request;
    // Hashing a large database takes longer than the request timeout.
    const serial = front.expectLong(call);
    call.onCancel(() => front.forget(serial));
    front.link.send({ kind: "migration-status", serial, caller: callerOf(front, call), comparesHashes });
  });
  services.unary(`${service}Finish`, (call, message) => {
    if (decodeRequest(call, MigrationFinishRequest, message) === undefined) return;
    front.link.send({ kind: "migration-finish", serial: front.expect(call), caller: callerOf(front, call) });
  });
}
