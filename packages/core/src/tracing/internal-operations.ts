import type { Attributes, SpanContext } from "@opentelemetry/api";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, AlarmType, CompactionRequest } from "@quorate/proto";
import { EntryField } from "@quorate/state-machine";

/** The root span of an entry that a member proposes by itself. `causes` are the spans to which it links. */
export type InternalOperation = Readonly<{ name: string; attributes: Attributes; causes?: readonly SpanContext[] }>;

/** Names an internal request whose effect clients can see. Others get no trace. */
export function describeInternal(field: number, request: Uint8Array): InternalOperation | undefined {
  switch (field) {
    case EntryField.compaction:
      return operation("core.auto-compaction", { "mvcc.revision": Number(CompactionRequest.decode(request).revision) });
    case EntryField.alarm: {
      const { action, alarm, memberID } = AlarmRequest.decode(request);
      if (action === AlarmAction.GET) return undefined;
      return operation("core.alarm", {
        "alarm.type": alarm === AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT",
        "alarm.active": action === AlarmAction.ACTIVATE,
        "raft.peer": memberID.toString(16),
      });
    }
    case EntryField.clusterVersionSet:
    case EntryField.downgradeInfoSet:
      return operation("core.cluster-version");
    case EntryField.clusterMemberAttrSet:
      return operation("core.publish-member");
    default:
      return undefined;
  }
}

/** @param grants the spans of the sampled grants of these leases. */
export function describeExpiry(leaseCount: number, grants: readonly SpanContext[]): InternalOperation {
  return { ...operation("core.lease-expiry", { "lease.count": leaseCount }), causes: grants };
}

function operation(name: string, attributes: Attributes = {}): InternalOperation {
  return { name, attributes };
}
