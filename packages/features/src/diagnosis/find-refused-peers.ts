// A member that refuses a peer looks like a cut link, or like a member that is down. These findings replace those two
// where a member knows the reason.
import { finding } from "@quorate/core/condition";
import { isCertificateError } from "@quorate/core/peers";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";
import { formatMemberList, peerConditionOf } from "./find-absent.js";

type Members = readonly MemberCondition[];
type Refusal = Readonly<{ what: keyof typeof adviceByWhat; reason: string }>;

const adviceByWhat = {
  "the certificate of": `Reissue that peer certificate, or correct the CA file of the refusing member. Neither needs a restart. To see the CAs in use, run: ${commandList("certificates")}.`,
  "the calls of": "The logs of both members have the details. The network between them works.",
};

/** These errors show that a connection did not reach the peer, which therefore cannot have refused it. */
const unreached =
  /^no (answer|connection) within|no sign of life|\bE(CONNREFUSED|\w+UNREACH|TIMEDOUT|NOTFOUND|AI_AGAIN)\b/;

/** One finding for each refused member and reason. */
export function findRefusedPeers(members: Members): Finding[] {
  const sorted = members.toSorted((a, b) => a.memberName.localeCompare(b.memberName));
  return sorted.flatMap((refused) => {
    const refusals = sorted.flatMap((by) => {
      const refusal = by === refused ? undefined : refusalOf(by, refused);
      return refusal === undefined ? [] : [{ by, ...refusal }];
    });
    return [...Map.groupBy(refusals, ({ reason }) => reason)].map(([reason, group]) => {
      const { what } = group[0] as Refusal;
      const refusing = group.map(({ by }) => by);
      const subject = `${formatMemberList(refusing).replace(/^m/, "M")} ${refusing.length === 1 ? "refuses" : "refuse"}`;
      const sentence = `${subject} ${what} member ${refused.memberName}: ${reason}.`;
      const about = [refused, ...refusing].map(({ memberId }) => memberId);
      return finding(
        { severity: Severity.WARNING, kind: "peer-refused", sentence, advice: adviceByWhat[what], about },
        { member: refused.memberName, reason },
      );
    });
  });
}

function refusalOf(by: MemberCondition, refused: MemberCondition): Refusal | undefined {
  const [outgoing, incoming] = [peerConditionOf(by, refused), peerConditionOf(refused, by)];
  const isAlert = (error: string): boolean => /\balert\b/.test(error);
  if (outgoing !== undefined && isCertificateError(outgoing.connectError) && !isAlert(outgoing.connectError))
    return { what: "the certificate of", reason: outgoing.connectError };
  if (incoming === undefined || incoming.connected) return undefined;
  const error = incoming.connectError;
  if (incoming.rejected) return { what: "the calls of", reason: error };
  // The caller has aborted the connection itself, unless the error is a TLS alert from the other end.
  if (isCertificateError(error)) return isAlert(error) ? { what: "the certificate of", reason: error } : undefined;
  if (by.refusedConnection === undefined || unreached.test(error)) return undefined;
  return { what: "the certificate of", reason: by.refusedConnection.reason };
}

/** Whether a finding about a cut link or an absent member only restates one of these refusals. */
export function isExplainedByRefusal({ kind, memberIds }: Finding, refusals: readonly Finding[]): boolean {
  return refusals.some(({ memberIds: [refused, ...refusing] }) => {
    const isOnlyAbout = (ids: readonly (bigint | undefined)[]): boolean => memberIds.every((id) => ids.includes(id));
    if (kind === "member-away") return isOnlyAbout([refused, ...refusing]);
    return kind === "cut-link" && refusing.some((by) => isOnlyAbout([refused, by]));
  });
}
