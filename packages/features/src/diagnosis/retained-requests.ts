/** The fields that decide whether a request is retained. Times are monotonic milliseconds. */
export type EndedRequest = Readonly<{ path: string; endMs: number; tookMs: number; hasFailed: boolean }>;

/** How long requests are kept. */
const retentionMs = 3_600_000;
/** The slowest requests are chosen separately in each window of this length, so that they do not all expire at once. */
const windowMs = 300_000;
/** The number of slow requests retained for each method and window. */
const slowMax = 16;
/** The number of failed requests retained for each method, so that one method's failures do not evict another's. */
const failedMax = 300;
/** The number of requests retained because their callers asked for a trace. */
const explicitlyTracedMax = 300;

/** The slowest requests of one window. Another one is added only if it took longer than `thresholdMs`. */
type TimeWindow<T> = { readonly startMs: number; readonly requests: T[]; thresholdMs: number };

/** The retained requests of one method. The windows are ordered oldest first. */
type MethodRequests<T> = { readonly windows: TimeWindow<T>[]; failed: T[] };

/**
 * Retains selected requests of the last hour: the slowest of each method, the failed ones, and those whose callers
 * asked for a trace. A request that is not retained costs one lookup and one comparison.
 */
export class RetainedRequests<T extends EndedRequest> {
  readonly #byMethod = new Map<string, MethodRequests<T>>();
  #explicitlyTraced: T[] = [];

  /** True if a request of this duration is among the slowest of its method in the current window. */
  isSlow(path: string, endMs: number, tookMs: number): boolean {
    const timeWindow = this.#byMethod.get(path)?.windows.at(-1);
    return timeWindow === undefined || tookMs > timeWindow.thresholdMs || endMs - timeWindow.startMs >= windowMs;
  }

  /** Keeps a request that has failed, or that `isSlow`. */
  add(request: T): void {
    const { path, endMs } = request;
    let methodRequests = this.#byMethod.get(path);
    if (methodRequests === undefined) {
      methodRequests = { windows: [], failed: [] };
      this.#byMethod.set(path, methodRequests);
    }
    if (request.hasFailed) {
      methodRequests.failed.push(request);
      if (methodRequests.failed.length > 2 * failedMax) methodRequests.failed = methodRequests.failed.slice(-failedMax);
      return;
    }
    const last = methodRequests.windows.at(-1);
    if (last !== undefined && endMs - last.startMs < windowMs) return addSlow(last, request);
    while (methodRequests.windows[0] !== undefined && endMs - methodRequests.windows[0].startMs > retentionMs)
      methodRequests.windows.shift();
    const timeWindow: TimeWindow<T> = { startMs: endMs, requests: [], thresholdMs: Number.NEGATIVE_INFINITY };
    methodRequests.windows.push(timeWindow);
    addSlow(timeWindow, request);
  }

  /** Keeps a request because its caller asked for that. */
  addExplicitlyTraced(request: T): void {
    this.#explicitlyTraced.push(request);
    if (this.#explicitlyTraced.length > 2 * explicitlyTracedMax)
      this.#explicitlyTraced = this.#explicitlyTraced.slice(-explicitlyTracedMax);
  }

  /** All that are kept and not older than an hour. */
  list(nowMs: number): T[] {
    const all = new Set(this.#explicitlyTraced.slice(-explicitlyTracedMax));
    for (const { windows, failed } of this.#byMethod.values()) {
      for (const request of failed.slice(-failedMax)) all.add(request);
      for (const { requests } of windows) for (const request of requests) all.add(request);
    }
    return [...all].filter(({ endMs }) => nowMs - endMs <= retentionMs);
  }
}

/** Inserts in order of duration. If the window is full, its fastest request is evicted. */
function addSlow<T extends EndedRequest>(timeWindow: TimeWindow<T>, request: T): void {
  const { requests } = timeWindow;
  let at = requests.length;
  while (at > 0 && (requests[at - 1] as T).tookMs < request.tookMs) at--;
  requests.splice(at, 0, request);
  if (requests.length > slowMax) requests.pop();
  if (requests.length === slowMax) timeWindow.thresholdMs = (requests[slowMax - 1] as T).tookMs;
}
