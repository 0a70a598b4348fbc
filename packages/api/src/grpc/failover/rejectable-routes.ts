import { MemberListRequest, ProtoError, RangeRequest, TxnRequest } from "@quorate/proto";
import { isReadOnly, isSerializable, txnCost, txnMessagesMax } from "@quorate/state-machine";
import type { GrpcServices } from "@quorate/transport";
import type { ClientFailover } from "./client-failover.js";

const memberListPath = "/etcdserverpb.Cluster/MemberList";

export type Routes = Pick<GrpcServices, "unary" | "serverStream" | "bidi">;

/**
 * Wraps `services` so that its methods are rejected while the member cannot serve, which makes clients fail over to
 * another member. The rejection comes before the handler runs, so the rejected attempt has certainly had no effect.
 */
export function rejectableRoutes(services: Routes, failover: ClientFailover, txnOperationsMax: number): Routes {
  return {
    unary: (path, handler) =>
      services.unary(path, (call, encodedRequest) => {
        if (failover.isServing) return handler(call, encodedRequest);
        const requirement = requirementOf(path, encodedRequest, txnOperationsMax);
        const isRejected =
          requirement === "nothing"
            ? path === memberListPath && failover.rejectLeaderCheck(call)
            : failover.reject(call, encodedRequest, { addsData: requirement === "space" });
        if (!isRejected) handler(call, encodedRequest);
      }),
    serverStream: (path, handler) => services.serverStream(path, handler),
    bidi: (path, handler) =>
      services.bidi(path, (call) => {
        if (!failover.streams.reject(call)) handler(call);
      }),
  };
}

/** The resource that a request depends on. "space" means free disk space, and implies a quorum. */
function requirementOf(
  path: string,
  encodedRequest: Uint8Array,
  txnOperationsMax: number,
): "nothing" | "quorum" | "space" {
  try {
    switch (path) {
      case "/etcdserverpb.KV/Range":
        return RangeRequest.decode(encodedRequest).serializable ? "nothing" : "quorum";
      case memberListPath:
        return MemberListRequest.decode(encodedRequest).linearizable ? "quorum" : "nothing";
      case "/etcdserverpb.KV/Txn": {
        const request = TxnRequest.decode(encodedRequest, 0, encodedRequest.length, txnMessagesMax(txnOperationsMax));
        if (txnCost(request) > 0) return "space";
        return isReadOnly(request) && isSerializable(request) ? "nothing" : "quorum";
      }
      case "/etcdserverpb.KV/Put":
      case "/etcdserverpb.Lease/LeaseGrant":
      case "/v3lockpb.Lock/Lock":
      case "/v3electionpb.Election/Campaign":
      case "/v3electionpb.Election/Proclaim":
        return "space";
      default:
        return path === "/etcdserverpb.Lease/LeaseLeases" ? "nothing" : "quorum";
    }
  } catch (error) {
    if (error instanceof ProtoError) return "nothing"; // The handler reports it.
    throw error;
  }
}
