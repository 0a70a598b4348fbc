import { signal } from "@preact/signals";
import { type ByteString, fromBase64, toBase64 } from "./bytes/byte-string.js";

/** Where in the console somebody is: a screen, and what it shows. It is in the address, so that it can be kept and sent on. */
export type Route = Readonly<{ screen: string; values: URLSearchParams }>;

function readRoute(): Route {
  const [screen = "", query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  return { screen: screen || "cluster", values: new URLSearchParams(query) };
}

export const route = signal<Route>(readRoute());
addEventListener("hashchange", () => {
  route.value = readRoute();
});

export function addressOf(screen: string, values: Readonly<Record<string, string | undefined>> = {}): string {
  const given = Object.entries(values).filter((pair): pair is [string, string] => pair[1] !== undefined);
  const query = new URLSearchParams(given).toString();
  return `#/${screen}${query === "" ? "" : `?${query}`}`;
}

/** Opens a screen. Keys and parts of them are any bytes, so they are in its address as base64; what is empty is left out. */
export function go(screen: string, values: Readonly<Record<string, ByteString | undefined>> = {}): void {
  const written = Object.entries(values).map(([name, bytes]) => [name, bytes ? toBase64(bytes) : undefined]);
  location.hash = addressOf(screen, Object.fromEntries(written));
}

/** Stays on the screen, without the key or the search that the address names. */
export function forgetRouteValues(): void {
  history.replaceState(null, "", addressOf(route.peek().screen));
  route.value = readRoute();
}

/** The address of a key. Keys are any bytes, so they are in it as base64. */
export function addressOfKey(key: ByteString): string {
  return addressOf("keys", { key: toBase64(key) });
}

/** A key, or another value of bytes, that the address names. */
export function bytesInRoute({ values }: Route, name: string): ByteString | undefined {
  const text = values.get(name);
  if (text === null) return undefined;
  try {
    return fromBase64(text);
  } catch {
    return undefined; // somebody has typed it
  }
}
