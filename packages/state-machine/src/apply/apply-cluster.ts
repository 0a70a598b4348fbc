import type { MemberId } from "@quorate/common";
import {
  type AlarmMember,
  type AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmMember as AlarmMemberCodec,
  type MembershippbClusterMemberAttrSetRequest as ClusterMemberAttrSetRequest,
  type MembershippbClusterVersionSetRequest as ClusterVersionSetRequest,
  type MembershippbDowngradeInfoSetRequest as DowngradeInfoSetRequest,
} from "@quorate/proto";
import type { NamedValueChanges } from "@quorate/proto/internal";
import { type ApplyContext, headerAt, type MemberState, type Outcome, reject } from "../state/replicated-state.js";
import { encodeDowngradeResponse } from "../wire/downgrade-response.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { beginTransaction } from "./apply-kv.js";

/** Lists, activates or deactivates alarms. */
export function applyAlarm(state: MemberState, request: AlarmRequest, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  const requestedAlarm = { memberID: request.memberID, alarm: request.alarm };
  let responseAlarms: readonly AlarmMember[];
  switch (request.action) {
    case AlarmAction.GET:
      responseAlarms = state.alarms.list(request.alarm);
      break;
    case AlarmAction.ACTIVATE:
      responseAlarms = state.alarms.activate(txn, requestedAlarm);
      break;
    case AlarmAction.DEACTIVATE:
      responseAlarms = state.alarms.deactivate(txn, requestedAlarm);
      break;
    default:
      // etcd's members crash on an unknown action. Here the API layer rejects it, and apply does so again.
      txn.abort();
      return reject({ code: "server/unknown-alarm-action", action: request.action });
  }
  const committed = txn.commit();
  const message = new MessageBuilder().raw(headerAt(state, committed.revision, context.term));
  for (const alarm of responseAlarms) message.bytes(2, AlarmMemberCodec.encode(alarm));
  return { kind: "done", response: message.take(), committed };
}

/** Changes settings and quotas. It is never rejected, because members of 0.7.0 apply the entry as a no-op. */
export function applyNamedValues(state: MemberState, request: NamedValueChanges, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  state.namedValues.apply(txn, request, context.index);
  const committed = txn.commit();
  state.namedValues.announce();
  return { kind: "done", response: new Uint8Array(0), committed };
}

/** Publishes a member's name and client URLs. */
export function applyMemberAttributes(
  state: MemberState,
  request: ClusterMemberAttrSetRequest,
  context: ApplyContext,
): Outcome {
  const txn = beginTransaction(state, context);
  const attributes = request.memberAttributes;
  if (attributes !== undefined) {
    const clientURLs = attributes.clientUrls;
    state.membership.publish(txn, request.memberID as MemberId, { name: attributes.name, clientURLs });
  }
  const committed = txn.commit();
  return { kind: "done", response: new Uint8Array(0), committed };
}

/** Sets the cluster version. */
export function applyClusterVersion(
  state: MemberState,
  request: ClusterVersionSetRequest,
  context: ApplyContext,
): Outcome {
  const txn = beginTransaction(state, context);
  state.membership.setClusterVersion(txn, request.ver);
  const committed = txn.commit();
  return { kind: "done", response: new Uint8Array(0), committed };
}

/** Starts or ends a downgrade. The response has the current cluster version. */
export function applyDowngrade(state: MemberState, request: DowngradeInfoSetRequest, context: ApplyContext): Outcome {
  const txn = beginTransaction(state, context);
  state.membership.setDowngrade(txn, request.enabled ? { target: request.ver } : undefined);
  const committed = txn.commit();
  const header = headerAt(state, committed.revision, context.term);
  return { kind: "done", response: encodeDowngradeResponse(header, state.membership.clusterVersion), committed };
}
