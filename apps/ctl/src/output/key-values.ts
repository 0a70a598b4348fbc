import type { KeyValue, ResponseHeader } from "@quorate/proto";
import type { PrintOptions } from "./forms.js";
import type { OutputWriter } from "./output-writer.js";

/** Prints a key and its value on one line each. */
export function printPair(page: OutputWriter, pair: KeyValue, options: PrintOptions): void {
  printBytes(page, pair.key, options);
  printBytes(page, pair.value, options);
}

/** Bytes as a line: as they are, or each as \xNN. */
export function printBytes(page: OutputWriter, bytes: Uint8Array, options: PrintOptions): void {
  if (options.isHex) page.encoded(bytes, (slice) => slice.toString("hex").replace(/../g, "\\x$&")).line();
  else page.bytes(bytes).line();
}

/** Prints a key-value pair for `-w fields`. @param prefix "Prev" for the pair before a change. */
export function printPairFields(page: OutputWriter, pair: KeyValue, prefix: "" | "Prev", options: PrintOptions): void {
  page
    .quotedField(`${prefix}Key`, pair.key)
    .field(`${prefix}CreateRevision`, pair.createRevision)
    .field(`${prefix}ModRevision`, pair.modRevision)
    .field(`${prefix}Version`, pair.version)
    .quotedField(`${prefix}Value`, pair.value)
    .field(`${prefix}Lease`, options.isHex ? hexId(pair.lease) : pair.lease);
}

/** Prints a response header for `-w fields`. A missing header is printed as zeros. */
export function printHeaderFields(page: OutputWriter, header: ResponseHeader | undefined, options: PrintOptions): void {
  const { clusterId, memberId, revision, raftTerm } = header ?? {
    clusterId: 0n,
    memberId: 0n,
    revision: 0n,
    raftTerm: 0n,
  };
  page
    .field("ClusterID", options.isHex ? clusterId.toString(16) : clusterId)
    .field("MemberID", options.isHex ? memberId.toString(16) : memberId);
  if (revision > 0n) page.field("Revision", revision);
  page.field("RaftTerm", raftTerm);
}

/** Formats an ID as sixteen hexadecimal digits, as etcdctl does for leases. */
export function hexId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, "0");
}
