import type { AuthRevision } from "@quorate/auth";
import type { MemberId } from "@quorate/common";
import { InternalRaftRequest, Writer } from "@quorate/proto";
import { MigrationFinish } from "@quorate/proto/internal";
import { EntryField, type RequestId } from "./entry-codec.js";

/**
 * An auth revision that never becomes old. etcd releases disagree about some requests that an auth
 * change has overtaken; with this revision all of them check the current permissions instead.
 */
export const neverOutdatedAuthRevision = (2 ** 48) as AuthRevision;

/** Dir, PrevValue, PrevIndex and fields 9 to 16 of a v2 request, which etcd writes even when zero. */
const v2Zeros = Buffer.from("2800320038004800500058006000680070007800800100", "hex");

const requestIdToBigint = ({ proposer, serial }: RequestId): bigint => (BigInt(proposer) << 48n) | BigInt(serial);

/** The v2 request with which a member of etcd 3.4 publishes its name and client URLs. */
export function encodeV2Attributes(
  member: MemberId,
  attributes: Readonly<{ name: string; clientURLs: readonly string[] }>,
  id: RequestId,
): Uint8Array {
  const writer = new Writer();
  const texts = ["PUT", `/0/members/${member.toString(16)}/attributes`, JSON.stringify(attributes)];
  texts.forEach((text, at) => {
    writer.tag(2 + at, 2);
    writer.bytes(Buffer.from(text));
  });
  return Buffer.concat([InternalRaftRequest.encode({ ID: requestIdToBigint(id) }), writer.finish(), v2Zeros]);
}

/**
 * The entry that finishes a migration, after which etcd may no longer be a member. To etcd it is a request for the list
 * of alarms with an unknown field beside it, so it harms no etcd that was added at the same time or joins after the
 * entry was rejected.
 */
export function encodeMigrationFinish(members: readonly MemberId[], id: RequestId): Uint8Array {
  const writer = new Writer();
  writer.tag(EntryField.alarm, 2);
  writer.bytes(new Uint8Array(0));
  InternalRaftRequest.write({ header: { ID: requestIdToBigint(id), username: "", authRevision: 0n } }, writer);
  writer.tag(EntryField.migrationFinish, 2);
  writer.bytes(MigrationFinish.encode({ members: [...members] }));
  return writer.finish();
}
