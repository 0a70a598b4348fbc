import type { Metadata } from "@quorate/transport";

/** Metadata that identifies the caller, or decides how a member treats the call. */
const identityHeaders: readonly string[] = ["token", "authorization", "hasleader"];
/** Headers that belong to the client's connection and not to the call. */
const connectionHeaders: ReadonlySet<string> = new Set(["te", "content-type", "user-agent", "accept-encoding", "host"]);

/** The client's metadata to forward to the member. Binary values have no meaning in etcd's API and are dropped. */
export function forwardedMetadata(metadata: Metadata): Record<string, string> {
  const forwarded: Record<string, string> = {};
  for (const [name, value] of metadata.wireFields) {
    const isHopByHop =
      name.startsWith(":") || name.startsWith("grpc-") || name.endsWith("-bin") || connectionHeaders.has(name);
    if (!isHopByHop && /^[\x20-\x7e]*$/.test(value)) forwarded[name] = value;
  }
  return forwarded;
}

/**
 * The metadata that distinguishes callers. Members treat callers with equal values alike, so those can share a stream.
 */
export function identityOf(metadata: Metadata): Readonly<Record<string, string>> {
  const forwarded = forwardedMetadata(metadata);
  return Object.fromEntries(
    identityHeaders.flatMap((name) => (forwarded[name] === undefined ? [] : [[name, forwarded[name]]])),
  );
}

/** Whether a call has none of the `identityHeaders` metadata. */
export function isAnonymous(metadata: Metadata): boolean {
  return identityHeaders.every((name) => metadata.get(name) === undefined);
}
