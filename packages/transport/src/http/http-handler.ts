import { AssertionError, type Logger } from "@quorate/common";
import type { PeerInfo } from "../http2/engine.js";

/** The details of a request that a Fetch `Request` omits or normalizes. */
export interface HttpInfo extends PeerInfo {
  readonly protocol: "HTTP/1.0" | "HTTP/1.1" | "HTTP/2";
  /** As sent, in its case. `request.method` is "UNKNOWN" where Fetch knows no such method (CONNECT, TRACE, `get`). */
  readonly method: string;
  /** The request target as sent, before any URL was made of it: `/x/../version`, `//version`, `*`, `http://host/path`. */
  readonly target: string;
  /** Host header or `:authority`; undefined when there is none. */
  readonly host: string | undefined;
  /** The request is a WebSocket: its body never ends. */
  readonly isWebSocket?: true;
}

/**
 * Handles requests that are not gRPC. `request.signal` aborts when the client disconnects. A body is read from the
 * client only as far as the handler reads it, and `100 Continue` is sent only once the handler begins to read.
 */
export type HttpHandler = (
  request: Request,
  info: HttpInfo,
  /** The stream behind `request.body`, also for a GET, where Fetch hides it. */
  body?: ReadableStream<Uint8Array>,
) => Promise<Response> | Response;

/** What a `Request` is made of. */
export interface RequestParts {
  readonly info: HttpInfo;
  /** Name and value pairs, names in any case. */
  readonly headers: readonly (readonly [string, string])[];
  readonly body: ReadableStream<Uint8Array> | undefined;
  readonly signal: AbortSignal;
}

const plainMethods = new Set(["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH"]);

/** Makes a Fetch request. Its URL serves for reading the query; the exact target is in `info`. */
export function toRequest({ info, headers, body, signal }: RequestParts): Request {
  const method = plainMethods.has(info.method) ? info.method : "UNKNOWN";
  const fetchHeaders = new Headers();
  for (const [name, value] of headers) appendHeader(fetchHeaders, name, value);
  const takesBody = body !== undefined && method !== "GET" && method !== "HEAD"; // Fetch allows none there
  return new Request(urlOf(info), {
    method,
    headers: fetchHeaders,
    signal,
    ...(takesBody ? { body, duplex: "half" } : {}),
  } as RequestInit);
}

function appendHeader(fetchHeaders: Headers, name: string, value: string): void {
  const known = name.toLowerCase() === "cookie" ? fetchHeaders.get("cookie") : null;
  if (known === null) fetchHeaders.append(name, value);
  else fetchHeaders.set("cookie", `${known}; ${value}`); // HTTP/2 may split the header (RFC 9113 section 8.2.3).
}

function urlOf(info: HttpInfo): string {
  const scheme = info.isTls ? "https" : "http";
  for (const base of [`${scheme}://${info.host ?? "localhost"}`, `${scheme}://localhost`]) {
    const text = info.target.startsWith("/")
      ? `${base}${info.target}`
      : info.target === "*"
        ? `${base}/*`
        : info.target;
    const url = URL.parse(text);
    if (url !== null && url.username === "" && url.password === "") return text; // Fetch takes no URL with a user in it
  }
  return `${scheme}://localhost/`;
}

/** Runs a handler. An exception becomes a 500, except for an assertion failure, which ends the process. */
export async function runHandler(handler: HttpHandler, parts: RequestParts, logger: Logger): Promise<Response> {
  try {
    return await handler(toRequest(parts), parts.info, parts.body);
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    if (!parts.signal.aborted) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      logger.error("http handler failed", { "url.path": parts.info.target, error: text });
    }
    const headers = { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" };
    return new Response("Internal Server Error\n", { status: 500, headers });
  }
}

/** Where a response goes. */
export interface ResponseSink {
  /** `length`: bytes of the whole body where known. */
  writeHead(status: number, headers: readonly (readonly [string, string])[], length: number | undefined): void;
  /** @returns undefined to go on, or a promise to wait for. */
  write(chunk: Uint8Array): Promise<void> | undefined;
  /** `last`: a chunk to end with. */
  end(last?: Uint8Array): void;
  /** The body failed midway. Aborts the response, so that the client cannot mistake it for a complete one. */
  abort(): void;
}

/** Sends a response. A body of a single chunk is sent with its length, and any other is streamed. */
export async function sendResponse(response: Response, sink: ResponseSink, signal: AbortSignal): Promise<void> {
  const headers = [...response.headers];
  const reader = response.body?.getReader();
  if (reader === undefined) {
    sink.writeHead(response.status, headers, 0);
    return sink.end();
  }
  // The client has disconnected, so errors are ignored.
  const cancel = (): void => void reader.cancel().catch(() => {});
  if (signal.aborted) return cancel();
  signal.addEventListener("abort", cancel);
  try {
    const first = await reader.read();
    let next = reader.read();
    next.catch(() => {}); // awaited below
    const isSingleChunk = first.done || (await isDoneSoon(next));
    if (signal.aborted) return;
    sink.writeHead(response.status, headers, isSingleChunk ? (first.value?.length ?? 0) : undefined);
    if (isSingleChunk) return sink.end(first.value);
    if (first.value !== undefined) await sink.write(first.value);
    for (let part = await next; !part.done && !signal.aborted; part = await next) {
      await sink.write(part.value);
      next = reader.read();
    }
    sink.end();
  } catch {
    sink.abort(); // The body's stream failed. Its producer already has the error.
  } finally {
    signal.removeEventListener("abort", cancel);
  }
}

/** Whether a pending read reports the end of the body within this event loop iteration. */
async function isDoneSoon(read: Promise<{ done: boolean }>): Promise<boolean> {
  const nextIteration = new Promise<undefined>((resolve) => setImmediate(resolve, undefined));
  return (await Promise.race([read, nextIteration]))?.done === true;
}
