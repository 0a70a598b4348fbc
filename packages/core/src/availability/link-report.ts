// Members exchange small link reports, which measure the round trip to each peer and spread each member's health.
// This file defines the reports and their wire format.
import type { MemberId } from "@quorate/common";

/**
 * How well entries pass a link. The position is the number on the wire.
 * - `unsteady`: it was late recently, but too rarely to act on.
 * - `unknown`: the peer is connected and sends no reports, like etcd.
 */
export const linkGrades = ["good", "unsteady", "unknown", "slow", "cut"] as const;
export type LinkGrade = (typeof linkGrades)[number];

/** The status that a member reports to all its peers. */
export type MemberStatus = Readonly<{
  /** It serves promptly right now, so clients can be sent there. */
  isHealthy: boolean;
  /** Its disk and its log allow it to lead. */
  canLead: boolean;
  /** It has recently given up the leadership. */
  isBackingOff: boolean;
  /** Its CPU limit or its host pauses it often. */
  isThrottled: boolean;
  /** It gets the CPU time that it asks for. */
  hasSpareCpu: boolean;
  /** It has no CPU limit. */
  isUnlimited: boolean;
  /** It is a quorum without the other voter, by the decision of their witness. */
  isAlone?: boolean;
  /** A write to its WAL is overdue, so it could neither vote for another leader nor store that leader's entries. */
  isLogOverdue?: boolean;
  appliedIndex: number;
  /** The last term whose leader has stepped down or been abandoned, as far as it knows; 0 if none. */
  endedTerm: number;
  links: ReadonlyMap<MemberId, LinkGrade>;
}>;

/** The part of a report that measures the round trip, without comparing clocks. */
export type Echo = Readonly<{
  /** The sequence number of this report. */
  number: number;
  /** The number of the last report that the sender has received. `heldMs` is how long ago that arrived. */
  acknowledged: number;
  heldMs: number;
}>;

export type LinkReport = Readonly<{
  echo: Echo;
  status: MemberStatus;
  wantsReply: boolean;
  /** The sender's own load explains a delay. */
  isBusy: boolean;
  /** Zeros that make the report as large as an entry, to detect a link that drops large packets. */
  paddingBytes: number;
}>;

/**
 * A report that is sent on the second connection (the bypass) while the one for entries is cut. It measures nothing,
 * because entries do not take that path.
 */
export type BypassReport = Readonly<{
  status: MemberStatus;
  /** The number of the sender's last ordinary report, whose status is older. */
  after: number;
  /** The size of the sender's recent entries, which may never have arrived. */
  entryBytes: number;
  /** False while large entries may merely be on their way. */
  isBlocked: boolean;
}>;

const flag = {
  wantsReply: 1,
  busy: 2,
  healthy: 4,
  canLead: 8,
  backingOff: 16,
  throttled: 32,
  spareCpu: 64,
  unlimited: 128,
};
/**
 * The byte of flags is full, so these are set in the grade of each link. A release that lacks one reads the grade as
 * unknown.
 */
const gradeFlag = { alone: 128, logOverdue: 64 };
const gradeBits = 63;
const offsets = { flags: 0, count: 1, number: 3, acknowledged: 9, held: 15, applied: 19, ended: 25, links: 31 };
const numberBytes = 6;
const linkBytes = 9;

/** The padding is zeros, so a later release can add fields after the links. */
export function encodeReport({ echo, status, wantsReply, isBusy, paddingBytes }: LinkReport): Uint8Array {
  const out = Buffer.allocUnsafe(offsets.links + status.links.size * linkBytes + paddingBytes).fill(0);
  out[offsets.flags] =
    (wantsReply ? flag.wantsReply : 0) |
    (isBusy ? flag.busy : 0) |
    (status.isHealthy ? flag.healthy : 0) |
    (status.isThrottled ? flag.throttled : 0) |
    (status.hasSpareCpu ? flag.spareCpu : 0) |
    (status.isUnlimited ? flag.unlimited : 0) |
    (status.canLead ? flag.canLead : 0) |
    (status.isBackingOff ? flag.backingOff : 0);
  out.writeUInt16BE(status.links.size, offsets.count);
  out.writeUIntBE(echo.number, offsets.number, numberBytes);
  out.writeUIntBE(echo.acknowledged, offsets.acknowledged, numberBytes);
  out.writeFloatBE(echo.heldMs, offsets.held);
  out.writeUIntBE(status.appliedIndex % 2 ** 48, offsets.applied, numberBytes);
  out.writeUIntBE(status.endedTerm % 2 ** 48, offsets.ended, numberBytes);
  let next = offsets.links;
  const gradeFlags = (status.isAlone ? gradeFlag.alone : 0) | (status.isLogOverdue ? gradeFlag.logOverdue : 0);
  for (const [member, grade] of status.links)
    next = out.writeUInt8(linkGrades.indexOf(grade) | gradeFlags, out.writeBigUInt64BE(member, next));
  return out;
}

/** A bypass report is encoded as a report with the number 0 and two further fields. */
export function encodeBypassReport({ status, after, entryBytes, isBlocked }: BypassReport): Uint8Array {
  const echo = { number: 0, acknowledged: 0, heldMs: 0 };
  const fields = Buffer.alloc(2 * numberBytes);
  fields.writeUIntBE(entryBytes, fields.writeUIntBE(after, 0, numberBytes), numberBytes);
  const report = encodeReport({ echo, status, wantsReply: false, isBusy: !isBlocked, paddingBytes: 0 });
  return Buffer.concat([report, fields]);
}

/** Undefined for any other bytes. */
export function decodeBypassReport(input: Uint8Array): BypassReport | undefined {
  for (let i = offsets.number; i < offsets.acknowledged; i++) if (input[i] !== 0) return undefined;
  const report = decodeReport(input);
  if (report === undefined || report.paddingBytes < 2 * numberBytes) return undefined;
  const fields = Buffer.from(input.subarray(-report.paddingBytes));
  const [after, entryBytes] = [fields.readUIntBE(0, numberBytes), fields.readUIntBE(numberBytes, numberBytes)];
  return { status: report.status, after, entryBytes, isBlocked: !report.isBusy };
}

/** Undefined for bytes that are too short to be a report. */
export function decodeReport(input: Uint8Array): LinkReport | undefined {
  if (input.length < offsets.links) return undefined;
  const bytes = Buffer.from(input.buffer, input.byteOffset, input.length);
  const end = offsets.links + bytes.readUInt16BE(offsets.count) * linkBytes;
  if (bytes.length < end) return undefined;
  const links = new Map<MemberId, LinkGrade>();
  for (let next = offsets.links; next < end; next += linkBytes)
    links.set(bytes.readBigUInt64BE(next) as MemberId, linkGrades[bytes.readUInt8(next + 8) & gradeBits] ?? "unknown");
  const flags = bytes.readUInt8(offsets.flags);
  const gradeFlags = links.size > 0 ? bytes.readUInt8(offsets.links + 8) : 0;
  return {
    echo: {
      number: bytes.readUIntBE(offsets.number, numberBytes),
      acknowledged: bytes.readUIntBE(offsets.acknowledged, numberBytes),
      heldMs: bytes.readFloatBE(offsets.held),
    },
    status: {
      isHealthy: (flags & flag.healthy) !== 0,
      canLead: (flags & flag.canLead) !== 0,
      isBackingOff: (flags & flag.backingOff) !== 0,
      isThrottled: (flags & flag.throttled) !== 0,
      hasSpareCpu: (flags & flag.spareCpu) !== 0,
      isUnlimited: (flags & flag.unlimited) !== 0,
      isAlone: (gradeFlags & gradeFlag.alone) !== 0,
      isLogOverdue: (gradeFlags & gradeFlag.logOverdue) !== 0,
      appliedIndex: bytes.readUIntBE(offsets.applied, numberBytes),
      endedTerm: bytes.readUIntBE(offsets.ended, numberBytes),
      links,
    },
    wantsReply: (flags & flag.wantsReply) !== 0,
    isBusy: (flags & flag.busy) !== 0,
    paddingBytes: bytes.length - end,
  };
}
