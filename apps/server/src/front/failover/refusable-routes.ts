import { MemberListRequest, ProtoError, RangeRequest, TxnRequest } from "@quorate/proto";
import { isReadOnly, isSerializable, txnMessagesMax } from "@quorate/state-machine";
import type { GrpcServices } from "@quorate/transport";
import type { ClientFailover } from "./client-failover.js";

const memberListPath = "/etcdserverpb.Cluster/MemberList";

export type Routes = Pick<GrpcServices, "unary" | "serverStream" | "bidi">;

/**
 * Registers methods that a member refuses when it cannot serve. The refusal comes before the handler runs, so the
 * refused attempt has certainly had no effect.
 */
export function refusableRoutes(services: Routes, failover: ClientFailover, txnOperationsMax: number): Routes {
  return {
    unary: (path, handler) =>
      services.unary(path, (call, message) => {
        if (failover.isServing) return handler(call, message);
        const isRefused = needsQuorum(path, message, txnOperationsMax)
          ? failover.refuse(call, message)
          : path === memberListPath && failover.refuseCheck(call);
        if (!isRefused) handler(call, message);
      }),
    serverStream: (path, handler) => services.serverStream(path, handler),
    bidi: (path, handler) =>
      services.bidi(path, (call) => {
        if (!failover.streams.refuse(call)) handler(call);
      }),
  };
}

function needsQuorum(path: string, message: Uint8Array, txnOperationsMax: number): boolean {
  try {
    switch (path) {
      case "/etcdserverpb.KV/Range":
        return !RangeRequest.decode(message).serializable;
      case memberListPath:
        return MemberListRequest.decode(message).linearizable;
      case "/etcdserverpb.KV/Txn": {
        const request = TxnRequest.decode(message, 0, message.length, txnMessagesMax(txnOperationsMax));
        return !(isReadOnly(request) && isSerializable(request));
      }
      default:
        return path !== "/etcdserverpb.Lease/LeaseLeases";
    }
  } catch (error) {
    if (error instanceof ProtoError) return false; // The handler reports it.
    throw error;
  }
}
