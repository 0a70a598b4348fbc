// Encodes and parses log entries, which are etcd's `InternalRaftRequest` messages. The code is written by hand, so that
// a client's request can be wrapped, and later located, without decoding it.
import type { AuthRevision, Identity } from "@quorate/auth";
import { assert } from "@quorate/common";
import { ByteSlab, varintLength, VarintReader, writeVarint } from "@quorate/common/internal";
import { readV2Request } from "@quorate/datadir/internal";

/**
 * The field numbers of `etcdserverpb.InternalRaftRequest` that this server writes, or reads in etcd's log. `leaseWork`,
 * a batch of lease expirations and checkpoints, and `migrationFinish` are Quorate's extensions.
 */
export const EntryField = {
  v2: 2,
  range: 3,
  put: 4,
  deleteRange: 5,
  txn: 6,
  compaction: 7,
  leaseGrant: 8,
  leaseRevoke: 9,
  alarm: 10,
  leaseCheckpoint: 11,
  authEnable: 1000,
  authDisable: 1011,
  authenticate: 1012,
  authStatus: 1013,
  userAdd: 1100,
  userDelete: 1101,
  userGet: 1102,
  userChangePassword: 1103,
  userGrantRole: 1104,
  userRevokeRole: 1105,
  userList: 1106,
  roleList: 1107,
  roleAdd: 1200,
  roleDelete: 1201,
  roleGet: 1202,
  roleGrantPermission: 1203,
  roleRevokePermission: 1204,
  clusterVersionSet: 1300,
  clusterMemberAttrSet: 1301,
  downgradeInfoSet: 1302,
  /** etcd's `downgradeVersionTest`, a no-op. It also carries `NamedValueChanges`, so that 0.7.0 can skip those. */
  namedValues: 9900,
  leaseWork: 20000,
  migrationFinish: 20001,
} as const;

const headerField = 100;
const utf8 = new TextEncoder();
type Utf8Slice = (this: Uint8Array, start: number, end: number) => string;
/** Decodes UTF-8 in place. A `TextDecoder` would need a subarray to be allocated. */
const utf8Slice: Utf8Slice = (Buffer.prototype as unknown as { utf8Slice: Utf8Slice }).utf8Slice;
const slab = new ByteSlab();
/** The weight of the upper half of a 64-bit integer. */
export const twoPow32 = 4_294_967_296;

/**
 * Pairs an entry with the caller that waits for it: the low 16 bits of the id of the member that
 * proposes it, and a serial number of 48 bits. Together they are etcd's 64-bit request id.
 */
export type RequestId = Readonly<{ proposer: number; serial: number }>;

/**
 * The parsed envelope of an entry. `start` and `end` are the offsets of the request in the entry's bytes, and
 * `userStart` and `userEnd` those of the user name. `authRevision` is 0 if the entry has no identity.
 */
export type EntryView = {
  field: number;
  start: number;
  end: number;
  proposer: number;
  serial: number;
  userStart: number;
  userEnd: number;
  authRevision: number;
};

/** The maximum size of the envelope before the request, and of the part after it. */
const wrappingBytesMax = 32;

/**
 * Wraps an encoded request in an `InternalRaftRequest`.
 * @param request the request as the client sent it. It is copied unless there is enough padding around it.
 * @param paddingBytes how many bytes on each side of `request` in its buffer may be overwritten.
 * @returns the bytes that a protobuf encoder would produce. Nothing else writes to them.
 */
export function encodeEntry(field: number, request: Uint8Array, id: RequestId, paddingBytes = 0): Uint8Array {
  const idHigh = id.proposer * 65_536 + Math.floor(id.serial / twoPow32);
  const idLow = id.serial >>> 0;
  const idLength = varint64Length(idHigh, idLow);
  const tagLength = varintLength(field * 8 + 2);
  const prefixLength = tagLength + varintLength(request.length);
  const length = prefixLength + request.length + 3 + 1 + idLength;
  const isInPlace = paddingBytes >= wrappingBytesMax;
  const out = isInPlace ? new Uint8Array(request.buffer, request.byteOffset - prefixLength, length) : slab.take(length);
  let at = writeVarint(out, 0, field * 8 + 2);
  at = writeVarint(out, at, request.length);
  if (!isInPlace) out.set(request, at);
  at = writeVarint(out, at + request.length, headerField * 8 + 2);
  out[at++] = 1 + idLength;
  out[at++] = 8;
  at = writeVarint64(out, at, idHigh, idLow);
  assert(at === out.length, "an entry fills the bytes counted for it");
  return out;
}

/**
 * Parses the envelope of an entry. For the empty entry of a new leader, `field` is 0. A malformed entry means
 * undetected disk corruption, so it fails an assertion.
 */
export function viewEntry(data: Uint8Array): EntryView {
  const view: EntryView = {
    field: 0,
    start: 0,
    end: 0,
    proposer: 0,
    serial: 0,
    userStart: 0,
    userEnd: 0,
    authRevision: 0,
  };
  let at = 0;
  let hasVarintFields = false;
  while (at < data.length) {
    const tag = readVarint(data, at);
    at += varintLength(tag);
    if (tag % 8 === 0) {
      hasVarintFields = true;
      while ((data[at++] ?? 0) >= 128);
      continue;
    }
    assert(tag % 8 === 2, "an entry holds messages only");
    const length = readVarint(data, at);
    at += varintLength(length);
    assert(at + length <= data.length, "a request ends inside its entry");
    const field = Math.floor(tag / 8);
    if (field === headerField) readHeader(data, at, at + length, view);
    else {
      view.field = field;
      view.start = at;
      view.end = at + length;
    }
    at += length;
  }
  // etcd logs a v2 request without an envelope. It begins with its ID as a varint field, and has no header.
  if (hasVarintFields && view.serial === 0 && readV2Request(data) !== undefined) {
    return { ...view, field: EntryField.v2, start: 0, end: data.length };
  }
  return view;
}

/** The kind of request in an entry that `encodeEntry` has made, as a value of `EntryField`. */
export function fieldOf(entry: Uint8Array): number {
  return Math.floor(readVarint(entry, 0) / 8);
}

/**
 * Returns a copy of an entry whose `RequestHeader` also has the user name and the auth revision.
 * @param entry must come from `encodeEntry`, which puts the header last and only the ID in it.
 */
export function addIdentity(entry: Uint8Array, identity: Identity): Uint8Array {
  const encodedIdentity = encodeIdentity(identity);
  let idStart = entry.length - 2;
  while ((entry[idStart] as number) >= 128) idStart--; // skips the continuation bytes of the ID's varint
  const idLength = entry.length - idStart;
  const length = idLength + encodedIdentity.length;
  const extraLengthBytes = varintLength(length) - 1;
  const out = slab.take(entry.length + encodedIdentity.length + extraLengthBytes);
  out.set(entry);
  const at = writeVarint(out, idStart - 1, length);
  for (let i = 0; extraLengthBytes > 0 && i < idLength; i++) out[at + i] = entry[idStart + i] as number;
  out.set(encodedIdentity, at + idLength);
  return out;
}

/** Caches the encoding of identities. The same `Identity` object is reused until the auth state changes. */
const encodedIdentities = new WeakMap<Identity, Uint8Array>();

function encodeIdentity(identity: Identity): Uint8Array {
  const known = encodedIdentities.get(identity);
  if (known !== undefined) return known;
  assert(Number.isSafeInteger(identity.revision) && identity.revision >= 0, "an auth revision can be encoded");
  const user = utf8.encode(identity.user);
  const userLength = user.length === 0 ? 0 : 1 + varintLength(user.length) + user.length;
  const encodedIdentity = new Uint8Array(userLength + 1 + varintLength(identity.revision));
  if (user.length > 0) {
    encodedIdentity[0] = 0x12;
    encodedIdentity.set(user, writeVarint(encodedIdentity, 1, user.length));
  }
  encodedIdentity[userLength] = 0x18;
  writeVarint(encodedIdentity, userLength + 1, identity.revision);
  encodedIdentities.set(identity, encodedIdentity);
  return encodedIdentity;
}

/**
 * The user on whose behalf an entry was proposed.
 * @param view must have an identity: its `authRevision` is not 0.
 */
export function identityOfEntry(data: Uint8Array, view: EntryView): Identity {
  const user = utf8Slice.call(data, view.userStart, view.userEnd);
  return { user, revision: view.authRevision as AuthRevision };
}

function readHeader(data: Uint8Array, start: number, end: number, view: EntryView): void {
  if (start === end || data[start] !== 8) return;
  let low = 0;
  let high = 0;
  let shift = 0;
  let at = start + 1;
  for (; at < end; at++) {
    const byte = data[at] as number;
    const bits = byte & 0x7f;
    if (shift <= 28) low |= bits << shift;
    if (shift === 28) high = bits >>> 4;
    else if (shift > 28) high |= bits << (shift - 32);
    if (byte < 0x80) break;
    shift += 7;
  }
  view.proposer = high >>> 16;
  view.serial = (high & 0xffff) * twoPow32 + (low >>> 0);
  // Releases up to 0.3.0 truncated the last varint for a token with a negative revision. Such an entry has no identity.
  if (at + 1 < end && !endsInIncompleteRevision(data, end)) readIdentity(data, at + 1, view);
}

function endsInIncompleteRevision(data: Uint8Array, end: number): boolean {
  return data[end - 2] === 0x18 && (data[end - 1] as number) >= 0x80;
}

function readIdentity(data: Uint8Array, start: number, view: EntryView): void {
  let at = start;
  if (data[at] === 0x12) {
    const length = readVarint(data, at + 1);
    view.userStart = at + 1 + varintLength(length);
    view.userEnd = view.userStart + length;
    at = view.userEnd;
  }
  // The field has 64 bits. No real revision comes near the limit, so all larger ones compare alike.
  if (data[at] === 0x18) view.authRevision = Math.min(readVarint(data, at + 1), Number.MAX_SAFE_INTEGER);
}

function readVarint(data: Uint8Array, start: number): number {
  const value = new VarintReader(data, start).next();
  assert(!Number.isNaN(value), "a number ends inside its entry");
  return value;
}

function varint64Length(high: number, low: number): number {
  return high === 0 ? varintLength(low) : varintLength(high * 16 + Math.floor(low / 268_435_456)) + 4;
}

function writeVarint64(out: Uint8Array, start: number, high: number, low: number): number {
  if (high === 0) return writeVarint(out, start, low);
  let at = start;
  let rest = low;
  for (let i = 0; i < 4; i++) {
    out[at++] = (rest & 0x7f) | 0x80;
    rest = Math.floor(rest / 128);
  }
  return writeVarint(out, at, high * 16 + rest);
}
