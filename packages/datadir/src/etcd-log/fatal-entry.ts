import { varintLength } from "@quorate/common/internal";
import { InternalRaftRequest, MembershippbAttributes, RequestHeader } from "@quorate/proto";
import { readFields, translateV2Request, readV2Request } from "./v2-request.js";

const headerField = 100;
const integerRange = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at);

/** The requests of an InternalRaftRequest, with the first minor version whose releases all know each. */
const knownSince = new Map<number, number>([
  ...[...integerRange(3, 11), 1000, 1011, 1012, ...integerRange(1100, 1107), ...integerRange(1200, 1204)].map(
    (field) => [field, 4] as const,
  ),
  ...[1013, 1300, 1301, 1302].map((field) => [field, 5] as const),
  [9900, 6],
]);

/** Paths of the v2 requests that 3.6 still understands. */
const clusterPath = /^\/0\/(version|members\/[0-9a-f]+\/attributes)$/;

/**
 * Says why etcd would exit on a normal entry, then and at every later start. Only the outer fields
 * are examined.
 * @param minor etcd's minor version, 4 for 3.4. Without it, only entries that no version can apply are reported.
 */
export function whyFatalToEtcd(data: Uint8Array, minor?: number): string | undefined {
  if (data.length === 0) return undefined;
  const fields = readFields(data);
  if (fields === undefined) return "it is malformed";
  const messages = fields.filter(({ bytes }) => bytes !== undefined).map(({ field }) => field);
  if (!messages.includes(headerField)) {
    const request = readV2Request(data);
    if (request === undefined) return "it has no header";
    const isKnown = minor === undefined || minor <= 5 || (minor === 6 && clusterPath.test(request.path));
    return isKnown ? undefined : `etcd 3.${minor} does not apply this v2 request`;
  }
  // etcd ignores unknown fields beside a request that it knows.
  if (messages.some((field) => (knownSince.get(field) ?? Number.NaN) <= (minor ?? Number.POSITIVE_INFINITY))) {
    return undefined;
  }
  const field = messages.find((one) => one !== headerField) ?? 0;
  return `etcd${minor === undefined ? "" : ` 3.${minor}`} does not know its request (field ${field})`;
}

/**
 * Like `whyFatalToEtcd`, for a proposal that is not in any log yet. It also decodes the request, and
 * refuses forms that no etcd writes and that members might read differently.
 */
export function whyUnsafeProposal(data: Uint8Array, minor?: number): string | undefined {
  const fatal = whyFatalToEtcd(data, minor);
  if (fatal !== undefined || data.length === 0) return fatal;
  try {
    const v2Request = translateV2Request(data);
    if (v2Request === "nothing") return undefined;
    const request = v2Request ?? InternalRaftRequest.decode(data);
    const version = request.clusterVersionSet?.ver;
    if (version !== undefined && !/^\d+\.\d+\.\d+$/.test(version)) return "its cluster version is malformed";
    if (request.leaseGrant?.ID === 0n) return "it grants the lease 0";
    if (request.put?.key.length === 0) return "it puts an empty key";
    if ((request.alarm?.action ?? 0) >>> 0 > 2) return "its alarm action is unknown";
    const attributes = request.clusterMemberAttrSet?.memberAttributes;
    if (attributes !== undefined) MembershippbAttributes.encode(attributes);
    return v2Request === undefined ? whyNonCanonical(data) : undefined;
  } catch (error) {
    return `its request is malformed: ${(error as Error).message}`;
  }
}

function whyNonCanonical(data: Uint8Array): string | undefined {
  const fields = readFields(data) ?? [];
  const header = fields.find(({ field }) => field === headerField)?.bytes;
  if (header === undefined || fields.length !== 2) return "it does not hold exactly one request";
  const size = fields.reduce((sum, { field, value }) => sum + varintLength(field * 8) + varintLength(value) + value, 0);
  const decoded = RequestHeader.decode(header);
  const isCanonical =
    size === data.length && decoded.ID !== 0n && Buffer.compare(RequestHeader.encode(decoded), header) === 0;
  return isCanonical ? undefined : "its encoding is not etcd's";
}
