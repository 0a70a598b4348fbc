/** Formats a member or cluster ID in hexadecimal, as etcd does in logs and headers. */
export function formatId(id: bigint): string {
  return id.toString(16);
}
