import type { ResponseHeader } from "@quorate/proto";

/** The response header: the member that responded, and its state. */
export type Header = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The store's revision at the time of the response. */
  readonly revision: bigint;
  readonly raftTerm: bigint;
};

/** The header of a response. */
export function headerOf(response: { header: ResponseHeader | undefined }): Header {
  const header = response.header;
  if (header === undefined) return { clusterId: 0n, memberId: 0n, revision: 0n, raftTerm: 0n };
  const { clusterId, memberId, revision, raftTerm } = header;
  return { clusterId, memberId, revision, raftTerm };
}
