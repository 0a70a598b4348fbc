const plainText = "text/plain; charset=utf-8";

/** A whole response as plain data. Header names are in lower case. */
export type Page = Readonly<{
  status: number;
  headers: Readonly<Record<string, string>>;
  body: string | Uint8Array<ArrayBuffer>;
}>;

export function responseOf({ status, headers, body }: Page): Response {
  return new Response(body, { status, headers });
}

/** A plain-text response with content sniffing disabled, like that of Go's `http.Error`. */
export function plainTextPage(status: number, body: string, headers: Page["headers"] = {}): Page {
  return { status, headers: { "content-type": plainText, "x-content-type-options": "nosniff", ...headers }, body };
}

export function plainTextResponse(status: number, body: string, headers: Page["headers"] = {}): Response {
  return responseOf(plainTextPage(status, body, headers));
}

/** The response for an unknown path. */
export const notFoundPage: Page = plainTextPage(404, "404 page not found\n");

export function notFound(): Response {
  return responseOf(notFoundPage);
}

/** The response to methods other than GET. */
export function methodNotAllowed(body = "Method Not Allowed\n"): Response {
  return plainTextResponse(405, body, { allow: "GET" });
}

export function textResponse(body: string): Response {
  return new Response(body, { status: 200, headers: { "content-type": plainText } });
}

/** Strips the body, for HEAD requests. */
export function withoutBody(response: Response): Response {
  return new Response(null, { status: response.status, headers: response.headers });
}
