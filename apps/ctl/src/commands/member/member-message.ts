import type { ResponseHeader } from "@quorate/proto";

/**
 * Formats a line such as "Member <id> removed from cluster <id>", with hexadecimal IDs padded to sixteen characters.
 */
export function memberMessage(id: bigint, action: string, header: ResponseHeader | undefined): string {
  return `Member ${paddedHex(id)} ${action} cluster ${paddedHex(header?.clusterId ?? 0n)}`;
}

function paddedHex(id: bigint): string {
  return id.toString(16).padStart(16);
}
