import { joinHostPort, messageOf } from "@quorate/common/internal";
import { parseUrls } from "./member-url.js";

/** Finds the address of a host, or all of them. @throws the resolver's error. */
export type Resolve = (host: string) => Promise<string | readonly string[]>;

/**
 * Says why two lists of URLs do not mean the same addresses. Two hosts are the same when they have an address in common, whichever
 * the resolver lists first. A URL that is in both lists is not resolved.
 * @returns undefined when they do.
 */
export async function describeUrlDifference(
  ours: readonly string[],
  theirs: readonly string[],
  resolve: Resolve,
): Promise<string | undefined> {
  if (ours.length !== theirs.length) return `len(${quoted(ours)}) != len(${quoted(theirs)})`;
  try {
    const [onlyOurs, onlyTheirs] = unpaired(ours, theirs, (a, b) => a === b);
    const resolved = [await resolveAll(onlyOurs, resolve), await resolveAll(onlyTheirs, resolve)] as const;
    const [[one], [other]] = unpaired(...resolved, (a, b) => a.some((url) => b.includes(url)));
    return one === undefined ? undefined : `resolved urls: "${one[0]}" != "${other?.[0]}"`;
  } catch (error) {
    return `failed to resolve host: ${messageOf(error)}`;
  }
}

function quoted(texts: readonly string[]): string {
  return `[${texts.map((one) => JSON.stringify(one)).join(" ")}]`;
}

/** What is left of two lists when each item has been paired with at most one of the other list. */
function unpaired<Item>(
  left: readonly Item[],
  right: readonly Item[],
  isPair: (a: Item, b: Item) => boolean,
): [Item[], Item[]] {
  const rest = [...right];
  const single = left.filter((item) => {
    const at = rest.findIndex((other) => isPair(item, other));
    if (at >= 0) rest.splice(at, 1);
    return at < 0;
  });
  return [single, rest];
}

/**
 * Expands each URL to one per address of its host. Those with the fewest addresses come first, so that a host name is
 * not paired with the only match of an IP address.
 */
async function resolveAll(urls: readonly string[], resolve: Resolve): Promise<readonly (readonly string[])[]> {
  const resolved = urls.toSorted().map(async (url) => {
    const parsed = parseUrls([url]);
    const only = parsed.kind === "urls" ? parsed.urls[0] : undefined;
    if (only === undefined || only.scheme.startsWith("unix")) return [url];
    return [await resolve(only.host)].flat().map((address) => `${only.scheme}://${joinHostPort(address, only.port)}`);
  });
  return (await Promise.all(resolved)).sort((a, b) => a.length - b.length);
}
