import { MessageBuilder } from "./message-builder.js";

/** The encoded `DowngradeResponse`, which names the version of the cluster as `major.minor`. */
export function encodeDowngradeResponse(header: Uint8Array, clusterVersion: string | undefined): Uint8Array {
  const version = (clusterVersion ?? "").replace(/^(\d+\.\d+)\..*$/, "$1");
  return new MessageBuilder().raw(header).bytes(2, Buffer.from(version)).take();
}
