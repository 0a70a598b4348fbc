import { signal } from "@preact/signals";
import { type ByteString, fromBase64, toBase64 } from "@quorate/proto/internal/values";
import { mayDiscardTypedText } from "./components/typed-text.js";

/**
 * The current screen and its parameters. They are kept in the URL's fragment, so that it can be bookmarked and shared.
 */
export type Route = Readonly<{ screen: string; values: URLSearchParams }>;

/**
 * A page cannot delete entries of the tab's history. So each entry is marked with the login that made it, and loses its
 * parameters, such as a key or a search, if it is visited during another one.
 */
type EntryState = Readonly<{ login: string }> | null;
const loginStorage = "quorate-history";

function newLoginMark(): string {
  const mark = crypto.getRandomValues(new Uint32Array(2)).join("-");
  sessionStorage.setItem(loginStorage, mark);
  return mark;
}

let login = sessionStorage.getItem(loginStorage) ?? newLoginMark();

function parseUrl(): Route {
  const [screen = "", query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  return { screen: screen || "cluster", values: new URLSearchParams(query) };
}

/** Marks the current entry of the history as one of this login, and returns its route. */
function claimEntry({ keepsValues }: { keepsValues: boolean }): Route {
  history.replaceState({ login }, "", keepsValues ? location.href : urlOf(parseUrl().screen));
  return parseUrl();
}

function visitEntry(): Route {
  const state = history.state as EntryState;
  if (state?.login === login) return parseUrl();
  // An entry without a mark is new: it comes from a link or the address bar.
  return claimEntry({ keepsValues: state === null });
}

export const route = signal<Route>(visitEntry());
// Unlike `hashchange`, this also fires for a link to the current URL, which removes the entry's mark.
addEventListener("popstate", () => {
  const [next, { screen, values }] = [visitEntry(), route.peek()];
  // A dialog disappears with its screen.
  if (next.screen === screen || mayDiscardTypedText()) route.value = next;
  else history.pushState({ login }, "", urlOf(screen, Object.fromEntries(values)));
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

/** Withholds the parameters of all earlier entries of the history from the next user, and stays on the screen. */
export function beginLoginHistory(current: { keepsValues: boolean }): void {
  login = newLoginMark();
  route.value = claimEntry(current);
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
