import type { MemberId } from "@quorate/common";
import { parseJsonText } from "@quorate/common/internal";

/**
 * A member as the cluster knows it. `name` and `clientURLs` are empty until it has started and
 * published itself.
 */
export type MemberRecord = Readonly<{
  id: MemberId;
  name: string;
  peerURLs: readonly string[];
  clientURLs: readonly string[];
  isLearner: boolean;
}>;

/**
 * The JSON in a conf change's context and in the bucket `members`. The id is written in hexadecimal, since JSON numbers
 * cannot hold it.
 */
export function memberToJson(member: MemberRecord): string {
  return JSON.stringify({ ...member, id: member.id.toString(16) });
}

/** Reads what `memberToJson` wrote. */
export function memberFromJson(json: string): MemberRecord {
  const parsed = parseJsonText(json) as Omit<MemberRecord, "id"> & { id: string };
  return {
    id: BigInt(`0x${parsed.id}`) as MemberId,
    name: parsed.name,
    peerURLs: parsed.peerURLs,
    clientURLs: parsed.clientURLs,
    isLearner: parsed.isLearner,
  };
}

/** The JSON that etcd keeps of a member: the id is a number, and what is empty is left out. */
export function memberToEtcdJson({ id, name, peerURLs, clientURLs, isLearner }: MemberRecord): string {
  const rest = JSON.stringify({
    peerURLs,
    ...(isLearner ? { isLearner } : {}),
    ...(name === "" ? {} : { name }),
    ...(clientURLs.length === 0 ? {} : { clientURLs }),
  });
  return `{"id":${id},${rest.slice(1)}`;
}

/**
 * Reads etcd's JSON of a member. The id comes from elsewhere: a JSON number this large is read
 * inexactly.
 */
export function memberFromEtcdJson(id: MemberId, json: string): MemberRecord {
  const parsed = parseJsonText(json) as Partial<Omit<MemberRecord, "id">> & {
    peerURLs?: readonly string[] | null;
    clientURLs?: readonly string[] | null;
  };
  return {
    id,
    name: parsed.name ?? "",
    peerURLs: parsed.peerURLs ?? [],
    clientURLs: parsed.clientURLs ?? [],
    isLearner: parsed.isLearner ?? false,
  };
}
