import type { MemberId, Term } from "@quorate/common";
import type { StoreSize } from "@quorate/mvcc";
import { type AlarmMember, AlarmType, DowngradeInfo } from "@quorate/proto";
import { MessageBuilder } from "@quorate/state-machine";

/** The fields of a `StatusResponse` other than the store's size and the alarms. `header` is the encoded field 1. */
export type StatusFields = Readonly<{
  header: Uint8Array;
  version: string;
  storageVersion: string;
  leader: MemberId | undefined;
  commitIndex: number;
  appliedIndex: number;
  term: Term;
  quotaBytes: number;
  isLearner: boolean;
  /** The version that a downgrade in progress leads to. */
  downgradeTarget: string | undefined;
}>;

/** The encoded `StatusResponse`. */
export function encodeStatus(size: StoreSize, alarms: readonly AlarmMember[], fields: StatusFields): Uint8Array {
  const message = new MessageBuilder()
    .raw(fields.header)
    .bytes(2, Buffer.from(fields.version))
    .number(3, size.totalBytes)
    .int64(4, fields.leader ?? 0n)
    .number(5, fields.commitIndex)
    .number(6, fields.term)
    .number(7, fields.appliedIndex);
  if (fields.leader === undefined) message.bytes(8, Buffer.from("etcdserver: no leader"));
  for (const alarm of alarms) message.bytes(8, Buffer.from(describeAlarm(alarm)));
  message.number(9, size.inUseBytes).flag(10, fields.isLearner);
  if (fields.storageVersion !== "") message.bytes(11, Buffer.from(fields.storageVersion));
  const { downgradeTarget } = fields;
  const downgrade = downgradeTarget === undefined ? {} : { enabled: true, targetVersion: downgradeTarget };
  return message.int64(12, BigInt(fields.quotaBytes)).bytes(13, DowngradeInfo.encode(downgrade)).take();
}

/** An alarm in protobuf's text form, as etcd 3.7.1 shows it: with two blanks between the fields. */
function describeAlarm(alarm: AlarmMember): string {
  const name = Object.entries(AlarmType).find(([, value]) => value === alarm.alarm)?.[0] ?? String(alarm.alarm);
  return alarm.memberID === 0n ? `alarm:${name}` : `memberID:${alarm.memberID}  alarm:${name}`;
}
