import { parseJsonText, VarintReader } from "@quorate/common/internal";
import type { InternalRaftRequest } from "@quorate/proto";

/** The field numbers of a request of the v2 API, which etcd 3.5 and earlier also wrote to the log. */
const V2Field = {
  method: 2,
  path: 3,
  value: 4,
  dir: 5,
  prevValue: 6,
  prevIndex: 7,
  prevExist: 8,
  expiration: 9,
  recursive: 12,
  time: 15,
  refresh: 17,
} as const;
/** The field of an `InternalRaftRequest` that holds a v2 request. */
const v2RequestField = 2;
/** The header that all other requests have. */
const headerField = 100;

const attributesPath = /^\/0\/members\/([0-9a-f]+)\/attributes$/;
const versionPath = "/0/version";

/** The v3 request that has the same effect as a v2 request, or "nothing" if it has no effect. */
type V3Equivalent = Partial<InternalRaftRequest> | "nothing";

/**
 * Translates a v2 request to its v3 equivalent. Until 3.5, members published their names and the cluster version
 * through the v2 API. No other v2 request affects the v3 store.
 * @returns undefined if the entry is not a v2 request.
 */
export function translateV2Request(data: Uint8Array): V3Equivalent | undefined {
  const fields = requestFields(data);
  return fields && toV3Equivalent(fields);
}

/** The main parts of a v2 request; undefined for any other entry. */
export function readV2Request(data: Uint8Array): Readonly<{ method: string; path: string }> | undefined {
  const fields = requestFields(data) ?? [];
  const method = textOf(fields, V2Field.method);
  return /^[A-Z]+$/.test(method) ? { method, path: textOf(fields, V2Field.path) } : undefined;
}

/** A request of the v2 API. Absent numbers are 0, and times are in milliseconds. */
export type V2Operation = Readonly<{
  method: string;
  path: string;
  value: string;
  isDirectory: boolean;
  isRecursive: boolean;
  isRefresh: boolean;
  prevValue: string;
  prevIndex: number;
  prevExist: boolean | undefined;
  expiresMs: number;
  /** The time of a SYNC request, which removes the keys that have expired by then. */
  timeMs: number;
}>;

/** Reads all of a v2 request that can affect the keys. The method is empty for any other entry. */
export function readV2Operation(data: Uint8Array): V2Operation {
  const fields = requestFields(data) ?? [];
  const numberAt = (wanted: number): number | undefined => fields.find(({ field }) => field === wanted)?.value;
  const prevExist = numberAt(V2Field.prevExist);
  return {
    method: textOf(fields, V2Field.method),
    path: textOf(fields, V2Field.path),
    value: textOf(fields, V2Field.value),
    isDirectory: numberAt(V2Field.dir) === 1,
    isRecursive: numberAt(V2Field.recursive) === 1,
    isRefresh: numberAt(V2Field.refresh) === 1,
    prevValue: textOf(fields, V2Field.prevValue),
    prevIndex: numberAt(V2Field.prevIndex) ?? 0,
    prevExist: prevExist === undefined ? undefined : prevExist === 1,
    expiresMs: (numberAt(V2Field.expiration) ?? 0) / 1e6,
    timeMs: (numberAt(V2Field.time) ?? 0) / 1e6,
  };
}

function requestFields(data: Uint8Array): readonly Field[] | undefined {
  const fields = readFields(data);
  if (fields === undefined || fields.length === 0 || fields.some(({ field }) => field === headerField))
    return undefined;
  const inner = fields.find(({ field, bytes }) => field === v2RequestField && bytes !== undefined)?.bytes;
  const wrapped = inner === undefined ? undefined : readFields(inner);
  return isRequest(wrapped) ? wrapped : fields;
}

/** `value` is the number, or the length of the bytes. */
type Field = Readonly<{ field: number; value: number; bytes: Uint8Array | undefined }>;

function textOf(fields: readonly Field[], wanted: number): string {
  return Buffer.from(fields.find(({ field }) => field === wanted)?.bytes ?? []).toString();
}

function isRequest(fields: readonly Field[] | undefined): fields is readonly Field[] {
  return fields?.some(({ field, bytes }) => field === V2Field.path && bytes?.[0] === 0x2f) ?? false;
}

function toV3Equivalent(fields: readonly Field[]): V3Equivalent | undefined {
  const text = (wanted: number): string => textOf(fields, wanted);
  if (!/^[A-Z]+$/.test(text(V2Field.method))) return undefined;
  const path = text(V2Field.path);
  if (path === versionPath) return { clusterVersionSet: { ver: text(V2Field.value) } };
  const member = attributesPath.exec(path)?.[1];
  if (member === undefined) return "nothing";
  const parsed = parseJsonText(text(V2Field.value)) as { name?: string; clientURLs?: string[] };
  const memberAttributes = { name: parsed.name ?? "", clientUrls: parsed.clientURLs ?? [] };
  return { clusterMemberAttrSet: { memberID: BigInt(`0x${member}`), memberAttributes } };
}

/** Parses the fields of a protobuf message without a schema. Returns undefined if it is malformed. */
export function readFields(data: Uint8Array): Field[] | undefined {
  const fields: Field[] = [];
  const reader = new VarintReader(data);
  while (reader.at < data.length) {
    const tag = reader.next();
    const field = Math.floor(tag / 8);
    const wireType = tag % 8;
    if (wireType === 0) {
      const value = reader.next();
      if (Number.isNaN(value)) return undefined;
      fields.push({ field, value, bytes: undefined });
    } else if (wireType === 2) {
      const length = reader.next();
      if (!(reader.at + length <= data.length)) return undefined;
      fields.push({ field, value: length, bytes: data.subarray(reader.at, reader.at + length) });
      reader.at += length;
    } else return undefined;
  }
  return fields;
}
