import type { Metadata } from "@quorate/transport";

/** Metadata that identifies the caller, or decides how a member treats the call. */
const telling: readonly string[] = ["token", "authorization", "hasleader"];
/** Headers that belong to the client's connection and not to the call. */
const ofConnection: ReadonlySet<string> = new Set(["te", "content-type", "user-agent", "accept-encoding", "host"]);

/** The client's metadata to forward to the member. Binary values have no meaning in etcd's API and are dropped. */
export function passedOn(metadata: Metadata): Record<string, string> {
  const passed: Record<string, string> = {};
  for (const [name, value] of metadata.wireFields) {
    const isOwn = name.startsWith(":") || name.startsWith("grpc-") || name.endsWith("-bin") || ofConnection.has(name);
    if (!isOwn && /^[\x20-\x7e]*$/.test(value)) passed[name] = value;
  }
  return passed;
}

/**
 * The metadata that distinguishes callers. Members treat callers with equal values alike, so those can share a stream.
 */
export function identityOf(metadata: Metadata): Readonly<Record<string, string>> {
  const said = passedOn(metadata);
  return Object.fromEntries(telling.flatMap((name) => (said[name] === undefined ? [] : [[name, said[name]]])));
}

/** Whether a call has none of the `telling` metadata. */
export function isAnonymous(metadata: Metadata): boolean {
  return telling.every((name) => metadata.get(name) === undefined);
}
