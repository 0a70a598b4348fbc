import { until } from "@quorate/tests-harness";
import { type ApiClient, type ApiObject, versionOf } from "./api-client.js";

export type WatchEvent = { readonly type: string; readonly object: ApiObject };

const pauseMs = 100;

/**
 * Follows a collection from a resource version on. When the stream ends, it goes on behind the last event, as every client of
 * Kubernetes does; a refusal (an event of the type ERROR) is final.
 */
export class Watch implements Disposable {
  readonly events: WatchEvent[] = [];
  /** How often the stream has ended. */
  ends = 0;
  readonly #client: ApiClient;
  readonly #path: string;
  #resourceVersion: string;
  #isClosed = false;
  #close: () => void = () => {};

  /** @param path of the collection, with a question mark and more parameters if need be */
  constructor(client: ApiClient, path: string, resourceVersion: string) {
    this.#client = client;
    this.#path = `${path}${path.includes("?") ? "&" : "?"}watch=1`;
    this.#resourceVersion = resourceVersion;
    this.#open();
  }

  /** What happened to which object, without the bookmarks. */
  get changes(): string[] {
    return this.events
      .filter(({ type }) => type !== "BOOKMARK")
      .map(({ type, object }) => `${type} ${object.metadata?.name ?? object.reason}`);
  }

  /** Waits for an event that is like this. */
  async until(what: string, isWanted: (event: WatchEvent) => boolean, withinMs?: number): Promise<WatchEvent> {
    return until(what, async () => this.events.find(isWanted), { withinMs });
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#close();
  }

  #open(): void {
    if (this.#isClosed) return;
    this.#close = this.#client.stream(`${this.#path}&resourceVersion=${this.#resourceVersion}`, {
      line: (line) => this.#take(line),
      end: () => {
        this.ends++;
        setTimeout(() => this.#open(), pauseMs);
      },
    });
  }

  #take(line: string): void {
    const parsed = JSON.parse(line) as WatchEvent | ApiObject;
    // A watch that is refused before it begins is answered by the refusal alone.
    const event = "object" in parsed ? (parsed as WatchEvent) : { type: "ERROR", object: parsed as ApiObject };
    this.events.push(event);
    if (event.type === "ERROR") this.#isClosed = true;
    else this.#resourceVersion = versionOf(event.object);
  }
}
