import { InternalRaftRequest, ProtoError } from "@quorate/proto";
import { loggedDepthMax, normalizeMessage } from "@quorate/state-machine";

/** The nesting depth that the ordinary request decoder accepts. */
const plainDepthMax = 300;

/** `normalized` is the request encoded again, and is set only if apply cannot decode the entry's own bytes. */
export type ReadEntry = Readonly<{ request: InternalRaftRequest; normalized?: Uint8Array }>;

/** Reads an entry as leniently as etcd does. @returns undefined if that fails too. */
export function readEntry(data: Uint8Array): ReadEntry | undefined {
  const request = decode(data, plainDepthMax);
  if (request !== undefined) return { request };
  const normalized = normalizeMessage(InternalRaftRequest.name, data);
  const lenient = normalized && decode(normalized, loggedDepthMax);
  return normalized && lenient && { request: lenient, normalized };
}

function decode(data: Uint8Array, depthMax: number): InternalRaftRequest | undefined {
  try {
    return InternalRaftRequest.decode(data, 0, data.length, undefined, depthMax);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}
