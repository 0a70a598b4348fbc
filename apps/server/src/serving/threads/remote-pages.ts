import { AssertionError } from "@quorate/common";
import type { HttpHandler } from "@quorate/transport";
import type { PageResponse, PageRequest } from "./thread-messages.js";

type Waiting = { resolve(response: PageResponse): void };

/**
 * Forwards an API thread's requests for HTTP pages, such as `/metrics`, to the main thread. They are rare, and need its
 * state.
 */
export class RemotePages {
  readonly #waiting = new Map<number, Waiting>();
  readonly #sendRequest: (id: number, request: PageRequest) => void;
  readonly #cancel: (id: number) => void;
  #lastId = 0;

  constructor(ports: { sendRequest(id: number, request: PageRequest): void; cancel(id: number): void }) {
    this.#sendRequest = ports.sendRequest;
    this.#cancel = ports.cancel;
  }

  readonly handle: HttpHandler = async ({ url, method, headers, signal }, info) => {
    const id = ++this.#lastId;
    const response = await new Promise<PageResponse>((resolve) => {
      this.#waiting.set(id, { resolve });
      signal.addEventListener("abort", () => {
        if (this.#waiting.has(id)) this.#cancel(id);
      });
      this.#sendRequest(id, { url, method, headers: [...headers], info: { ...info } });
    });
    if (response.kind === "failed") throw new Error(response.reason);
    const body = response.body as Uint8Array<ArrayBuffer> | undefined;
    return new Response(body, { status: response.status, headers: response.headers.map(pairOf) });
  };

  onResponse(id: number, response: PageResponse): void {
    this.#waiting.get(id)?.resolve(response);
    this.#waiting.delete(id);
  }
}

/** Builds a page on the main thread, for an API thread. */
export async function servePage(
  { url, method, headers, info }: PageRequest,
  pages: HttpHandler,
  signal: AbortSignal,
): Promise<PageResponse> {
  try {
    const response = await pages(new Request(url, { method, headers: headers.map(pairOf), signal }), info);
    const body = response.body === null ? undefined : new Uint8Array(await response.arrayBuffer());
    return { kind: "page", status: response.status, headers: [...response.headers], body };
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    return { kind: "failed", reason: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

function pairOf([name, value]: readonly [string, string]): [string, string] {
  return [name, value];
}
