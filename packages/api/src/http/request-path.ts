/** A parsed HTTP request target. `segments` are percent-decoded, and `escaped` is the path as it was sent. */
export type RequestPath =
  | { kind: "path"; segments: readonly string[]; escaped: string; query: string }
  /** The target has a malformed percent-encoding. */
  | { kind: "invalid" };

/**
 * The host of an absolute target (`http://host/path`), which counts in place of the Host header.
 */
export function hostOfTarget(target: string): string | undefined {
  return /^[a-zA-Z][a-zA-Z0-9+.-]*:\/\/([^/?#]*)/.exec(target)?.[1];
}

/** Parses a request target. Each segment is percent-decoded separately, so that an escaped slash is not a separator. */
export function parseTarget(target: string): RequestPath {
  const originForm = target.replace(/^[a-zA-Z][a-zA-Z0-9+.-]*:\/\/[^/?#]*/, "");
  const queryStart = originForm.indexOf("?");
  const escaped = (queryStart < 0 ? originForm : originForm.slice(0, queryStart)) || "/";
  const query = queryStart < 0 ? "" : originForm.slice(queryStart + 1);
  try {
    return { kind: "path", segments: escaped.split("/").map(decodeURIComponent), escaped, query };
  } catch {
    return { kind: "invalid" }; // malformed percent-encoding
  }
}

/**
 * The percent-decoded path of a target, with legacy prefixes rewritten. Undefined if it is invalid or needs a redirect.
 */
export function findPath(target: string): string | undefined {
  const parsed = parseTarget(target);
  if (parsed.kind === "invalid") return undefined;
  const escaped = rewriteLegacyPath(parsed.escaped);
  return cleanPath(escaped) === escaped ? decodeURIComponent(escaped) : undefined;
}

/** Rewrites the legacy prefix `/v3beta/`. */
export function rewriteLegacyPath(escaped: string): string {
  return escaped.replace(/^\/v3beta\//, "/v3/");
}

/** The path without empty, `.` and `..` segments; a slash at its end stays. */
export function cleanPath(escaped: string): string {
  const kept: string[] = [];
  for (const segment of escaped.split("/")) {
    if (segment === "" || segment === ".") continue;
    if (segment === "..") kept.pop();
    else kept.push(segment);
  }
  return `/${kept.join("/")}${escaped.endsWith("/") && kept.length > 0 ? "/" : ""}`;
}

/** Redirects to another path of this server. As in Go, only a GET gets an HTML body. */
export function redirect(method: string, path: string, query: string): Response {
  const location = query === "" ? path : `${path}?${query}`;
  const headers = new Headers({ location });
  if (method === "GET" || method === "HEAD") headers.set("content-type", "text/html; charset=utf-8");
  const body = method === "GET" ? `<a href="${escapeHtml(location)}">Temporary Redirect</a>.\n\n` : null;
  return new Response(body, { status: 307, headers });
}

function escapeHtml(value: string): string {
  return value.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&#34;");
}
