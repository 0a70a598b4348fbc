import { AssertionError } from "@quorate/common";
import type { HttpHandler } from "@quorate/transport";
import type { PageAnswer, PageRequest } from "./thread-messages.js";

type Waiting = { resolve(answer: PageAnswer): void };

/**
 * Forwards an API thread's requests for HTTP pages, such as `/metrics`, to the main thread. They are rare, and need its
 * state.
 */
export class RemotePages {
  readonly #waiting = new Map<number, Waiting>();
  readonly #ask: (id: number, request: PageRequest) => void;
  readonly #forget: (id: number) => void;
  #last = 0;

  constructor(ports: { ask(id: number, request: PageRequest): void; forget(id: number): void }) {
    this.#ask = ports.ask;
    this.#forget = ports.forget;
  }

  readonly handle: HttpHandler = async ({ url, method, headers, signal }, info) => {
    const id = ++this.#last;
    const answer = await new Promise<PageAnswer>((resolve) => {
      this.#waiting.set(id, { resolve });
      signal.addEventListener("abort", () => {
        if (this.#waiting.has(id)) this.#forget(id);
      });
      this.#ask(id, { url, method, headers: [...headers], info: { ...info } });
    });
    if (answer.kind === "failed") throw new Error(answer.reason);
    const body = answer.body as Uint8Array<ArrayBuffer> | undefined;
    return new Response(body, { status: answer.status, headers: answer.headers.map(pairOf) });
  };

  answered(id: number, answer: PageAnswer): void {
    this.#waiting.get(id)?.resolve(answer);
    this.#waiting.delete(id);
  }
}

/** Builds a page on the main thread, for an API thread. */
export async function answerPage(
  { url, method, headers, info }: PageRequest,
  pages: HttpHandler,
  signal: AbortSignal,
): Promise<PageAnswer> {
  try {
    const answer = await pages(new Request(url, { method, headers: headers.map(pairOf), signal }), info);
    const body = answer.body === null ? undefined : new Uint8Array(await answer.arrayBuffer());
    return { kind: "page", status: answer.status, headers: [...answer.headers], body };
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    return { kind: "failed", reason: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

function pairOf([name, value]: readonly [string, string]): [string, string] {
  return [name, value];
}
