// Capabilities are the names of optional features that a member supports. Both ends declare theirs when a stream of
// messages opens: the caller in its request headers, and the other end in its response headers.

export const capabilitiesHeader = "quorate-capabilities";

const namesMax = 64;
const validName = /^[a-z0-9-]{1,32}$/;

/** The header's value, or undefined if there is nothing to declare. */
export function encodeCapabilities(names: readonly string[] = []): string | undefined {
  return withinLimits(names).join(",") || undefined;
}

export function decodeCapabilities(header: string | undefined): readonly string[] {
  return withinLimits(header?.split(",", namesMax) ?? []);
}

/**
 * The names that all open streams of a peer have declared, or undefined without any stream. They differ while
 * a stream of its previous process has not yet been found dead.
 */
export function commonCapabilities(streams: readonly (readonly string[] | undefined)[]): readonly string[] | undefined {
  const open = streams.filter((names) => names !== undefined);
  return open[0]?.filter((name) => open.every((names) => names.includes(name)));
}

function withinLimits(names: readonly string[]): readonly string[] {
  return names.slice(0, namesMax).filter((name) => validName.test(name));
}
