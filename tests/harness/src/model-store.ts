/** The status, code and message with which a model store refuses a request. Status 0 is a broken connection. */
const rejections = {
  unreachable: [0, "ECONNRESET", "no route to the store"],
  denied: [403, "AccessDenied", "access was denied"],
  "unknown-key": [403, "InvalidAccessKeyId", "the access key does not exist"],
  conflict: [409, "ConditionalRequestConflict", "another request for this object is in progress"],
  throttled: [429, "TooManyRequests", "too many requests"],
  unavailable: [503, "SlowDown", "reduce the request rate"],
  full: [507, "XMinioStorageFull", "disk full"],
} as const;

/**
 * How a store misbehaves for one request. A fault that does not concern the request's operation has no effect.
 *
 * | fault | behavior | seen at |
 * | --- | --- | --- |
 * | `unreachable`, `denied`, `unknown-key`, `throttled`, `unavailable` | fails without an effect | any server |
 * | `conflict` | a creation fails without an effect | S3, for concurrent creations |
 * | `full` | a write fails, but a creation of an existing name is refused as usual | MinIO, SeaweedFS |
 * | `hangs` | ends only when it is aborted, without an effect | a share, a cut link |
 * | `loses-response` | takes effect, and fails | a closed connection |
 * | `late` | fails, and takes effect at `deliverLate` | a request that outlives its timeout |
 * | `overwrites` | a creation replaces an object | servers that ignore `If-None-Match` |
 * | `discards` | a write succeeds, and nothing is stored | a proxy or a mock |
 * | `truncates` | a write succeeds, and half of it is stored | a faulty gateway |
 * | `alters` | a read returns a changed byte | a faulty disk or gateway |
 * | `unlisted` | a listing is empty | SeaweedFS with the bucket's name in the endpoint |
 * | `stale` | a read repeats what this client last got for that name, also that it is missing | a cache, NFS |
 * | `web-page` | everything succeeds without an effect, a read returns a page, a listing is empty | a web server |
 */
export type ModelFault =
  | keyof typeof rejections
  | "hangs"
  | "loses-response"
  | "late"
  | "overwrites"
  | "discards"
  | "truncates"
  | "alters"
  | "unlisted"
  | "stale"
  | "web-page";

export type ModelOperation = "put" | "create" | "get" | "has" | "list" | "delete";

/** `name` is the prefix of a listing, which begins behind `after`. `client` is whatever the test has opened the store with, such as a member's ID. */
export type ModelRequest = Readonly<{
  operation: ModelOperation;
  name: string;
  client?: unknown;
  after?: string | undefined;
}>;

/** `isDone` is false if a creation has found its name taken, or a read has not found its object. */
export type ModelResponse = Readonly<{
  isDone: boolean;
  bytes?: Uint8Array | undefined;
  listed?: readonly Readonly<{ name: string; bytes: number }>[];
  isWebPage?: boolean;
}>;

/** A request that the model has refused. */
export class ModelRejection extends Error {
  readonly status: number;
  readonly code: string;

  constructor(fault: keyof typeof rejections) {
    const [status, code, message] = rejections[fault];
    super(message);
    this.status = status;
    this.code = code;
  }
}

const webPage = Buffer.from("<!doctype html><html><head><title>Welcome</title></head><body>It works</body></html>");

/** Whether the request stores an object. */
export const isModelWrite = ({ operation }: ModelRequest): boolean => operation === "put" || operation === "create";

/** An object store in memory that misbehaves as `fault` says. `openModelStore` and `serveModelStore` give access to it. */
export class ModelStore {
  readonly objects = new Map<string, Uint8Array>();
  /** The requests that were made, whatever their outcome. */
  readonly requests: Record<ModelOperation, number> = { put: 0, create: 0, get: 0, has: 0, list: 0, delete: 0 };
  /** What a bucket with versioning would hold: each write and each deletion adds a version. */
  readonly versions = { count: 0, bytes: 0 };
  /** Requests that wait for a delay or for their signal. */
  hanging = 0;
  fault: (request: ModelRequest) => ModelFault | undefined = () => undefined;
  /** Precedes the effect of a request. */
  delay: ((request: ModelRequest) => Promise<void> | undefined) | undefined;
  readonly #late: (() => unknown)[] = [];
  readonly #lastRead = new Map<unknown, Map<string, Uint8Array | undefined>>();

  /** Takes the objects of another store, as a move to another server does. */
  copyFrom(other: Pick<ModelStore, "objects">): this {
    for (const [name, bytes] of other.objects) this.objects.set(name, bytes);
    return this;
  }

  /** Lets the `late` requests take effect, in their order. */
  deliverLate(): void {
    for (const effect of this.#late.splice(0)) effect();
  }

  /** @throws ModelRefusal, the error of `body`, or the signal's reason. */
  async perform(
    request: ModelRequest,
    body: Uint8Array | AsyncIterable<Uint8Array> = new Uint8Array(),
    signal?: AbortSignal,
  ): Promise<ModelResponse> {
    signal?.throwIfAborted();
    this.requests[request.operation]++;
    const fault = this.fault(request);
    const waiting = fault === "hangs" ? new Promise<void>(() => {}) : this.delay?.(request);
    if (waiting !== undefined) await this.#wait(waiting, signal);
    const rejection = this.#rejection(request, fault);
    if (rejection !== undefined) throw new ModelRejection(rejection);
    const bytes = body instanceof Uint8Array ? body : await collect(body);
    signal?.throwIfAborted();
    if (fault === "web-page") return { isDone: true, bytes: webPage, listed: [], isWebPage: true };
    const effect = (): ModelResponse => this.#apply(request, bytes, fault);
    if (fault === "late") this.#late.push(effect);
    else if (fault === "loses-response") effect();
    else return effect();
    throw new ModelRejection("unreachable");
  }

  #rejection(request: ModelRequest, fault: ModelFault | undefined): keyof typeof rejections | undefined {
    const isCreation = request.operation === "create";
    if (fault === "conflict") return isCreation ? fault : undefined;
    if (fault === "full")
      return isModelWrite(request) && !(isCreation && this.objects.has(request.name)) ? fault : undefined;
    return fault !== undefined && fault in rejections ? (fault as keyof typeof rejections) : undefined;
  }

  #apply(request: ModelRequest, body: Uint8Array, fault: ModelFault | undefined): ModelResponse {
    const { operation, name } = request;
    if (operation === "get" || operation === "has") return this.#read(request, fault);
    if (operation === "list") {
      const { after = "" } = request;
      const names =
        fault === "unlisted" ? [] : [...this.objects.keys()].filter((one) => one.startsWith(name) && one > after);
      return {
        isDone: true,
        listed: names.sort().map((one) => ({ name: one, bytes: this.objects.get(one)?.length ?? 0 })),
      };
    }
    if (operation === "create" && this.objects.has(name) && fault !== "overwrites") return { isDone: false };
    if (operation !== "delete" && fault === "discards") return { isDone: true };
    if (operation === "delete") this.objects.delete(name);
    else this.objects.set(name, Buffer.from(fault === "truncates" ? body.subarray(0, body.length >> 1) : body));
    this.versions.count++;
    this.versions.bytes += body.length;
    return { isDone: true };
  }

  #read({ name, client }: ModelRequest, fault: ModelFault | undefined): ModelResponse {
    const known = this.#lastRead.get(client) ?? new Map<string, Uint8Array | undefined>();
    this.#lastRead.set(client, known);
    if (fault !== "stale" || !known.has(name)) known.set(name, this.objects.get(name));
    const stored = known.get(name);
    const bytes =
      fault === "alters" ? stored?.map((byte, at) => (at === stored.length >> 1 ? byte ^ 1 : byte)) : stored;
    return { isDone: bytes !== undefined, bytes };
  }

  async #wait(waiting: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
    this.hanging++;
    await new Promise((resolve) => {
      signal?.addEventListener("abort", resolve, { once: true });
      void waiting.then(resolve);
    });
    this.hanging--;
    signal?.throwIfAborted();
  }
}

async function collect(body: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of body) chunks.push(chunk);
  return Buffer.concat(chunks);
}
