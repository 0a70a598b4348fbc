import { signal } from "@preact/signals";
import { type ByteString, fromBase64, toBase64 } from "@quorate/proto/internal/values";

/**
 * The current screen and its parameters. They are kept in the URL's fragment, so that it can be bookmarked and shared.
 */
export type Route = Readonly<{ screen: string; values: URLSearchParams }>;

function readRoute(): Route {
  const [screen = "", query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  return { screen: screen || "cluster", values: new URLSearchParams(query) };
}

export const route = signal<Route>(readRoute());
addEventListener("hashchange", () => {
  route.value = readRoute();
});

export function urlOf(screen: string, values: Readonly<Record<string, string | undefined>> = {}): string {
  const given = Object.entries(values).filter((pair): pair is [string, string] => pair[1] !== undefined);
  const query = new URLSearchParams(given).toString();
  return `#/${screen}${query === "" ? "" : `?${query}`}`;
}

/** Navigates to a screen. Parameters may hold any bytes, so they are encoded as base64. Empty ones are omitted. */
export function navigate(screen: string, values: Readonly<Record<string, ByteString | undefined>> = {}): void {
  const written = Object.entries(values).map(([name, bytes]) => [name, bytes ? toBase64(bytes) : undefined]);
  location.hash = urlOf(screen, Object.fromEntries(written));
}

/** Removes the parameters, such as a key or a search, from the URL, and stays on the screen. */
export function clearRouteValues(): void {
  history.replaceState(null, "", urlOf(route.peek().screen));
  route.value = readRoute();
}

/** The URL of a key's view. Keys may hold any bytes, so they are encoded as base64. */
export function urlOfKey(key: ByteString): string {
  return urlOf("keys", { key: toBase64(key) });
}

/** Decodes a base64 parameter of the route. */
export function bytesInRoute({ values }: Route, name: string): ByteString | undefined {
  const text = values.get(name);
  if (text === null) return undefined;
  try {
    return fromBase64(text);
  } catch {
    return undefined; // The URL was edited by hand, and is not base64.
  }
}
