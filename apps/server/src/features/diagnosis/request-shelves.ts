/** The fields that decide whether a request is retained. Times are monotonic milliseconds. */
export type EndedRequest = Readonly<{ path: string; endMs: number; tookMs: number; hasFailed: boolean }>;

/** How long requests are kept. */
const hourMs = 3_600_000;
/** The slowest requests are chosen separately in each window of this length, so that they do not all expire at once. */
const pieceMs = 300_000;
/** The number of slow requests retained for each method and window. */
const slowMax = 16;
/** The number of failed requests retained for each method, so that one method's failures do not evict another's. */
const failedMax = 300;
/** The number of requests retained because their callers asked for a trace. */
const askedMax = 300;

type Piece<T> = { readonly startMs: number; readonly requests: T[]; floorMs: number };

/** The retained requests of one method. The windows are ordered oldest first. */
type Shelf<T> = { readonly pieces: Piece<T>[]; failed: T[] };

/**
 * Retains selected requests of the last hour: the slowest of each method, the failed ones, and those whose callers
 * asked for a trace. A request that is not retained costs one lookup and one comparison.
 */
export class RequestShelves<T extends EndedRequest> {
  readonly #shelves = new Map<string, Shelf<T>>();
  #asked: T[] = [];

  /** True if a request of this duration is among the slowest of its method in the current window. */
  isSlow(path: string, endMs: number, tookMs: number): boolean {
    const piece = this.#shelves.get(path)?.pieces.at(-1);
    return piece === undefined || tookMs > piece.floorMs || endMs - piece.startMs >= pieceMs;
  }

  /** Keeps a request that has failed, or that `isSlow`. */
  add(request: T): void {
    const { path, endMs } = request;
    let shelf = this.#shelves.get(path);
    if (shelf === undefined) {
      shelf = { pieces: [], failed: [] };
      this.#shelves.set(path, shelf);
    }
    if (request.hasFailed) {
      shelf.failed.push(request);
      if (shelf.failed.length > 2 * failedMax) shelf.failed = shelf.failed.slice(-failedMax);
      return;
    }
    const last = shelf.pieces.at(-1);
    if (last !== undefined && endMs - last.startMs < pieceMs) return addSlow(last, request);
    while (shelf.pieces[0] !== undefined && endMs - shelf.pieces[0].startMs > hourMs) shelf.pieces.shift();
    const piece: Piece<T> = { startMs: endMs, requests: [], floorMs: Number.NEGATIVE_INFINITY };
    shelf.pieces.push(piece);
    addSlow(piece, request);
  }

  /** Keeps a request because its caller asked for that. */
  addAsked(request: T): void {
    this.#asked.push(request);
    if (this.#asked.length > 2 * askedMax) this.#asked = this.#asked.slice(-askedMax);
  }

  /** All that are kept and not older than an hour. */
  list(nowMs: number): T[] {
    const all = new Set(this.#asked.slice(-askedMax));
    for (const { pieces, failed } of this.#shelves.values()) {
      for (const request of failed.slice(-failedMax)) all.add(request);
      for (const { requests } of pieces) for (const request of requests) all.add(request);
    }
    return [...all].filter(({ endMs }) => nowMs - endMs <= hourMs);
  }
}

/** Inserts in order of duration. If the window is full, its fastest request is evicted. */
function addSlow<T extends EndedRequest>(piece: Piece<T>, request: T): void {
  const { requests } = piece;
  let at = requests.length;
  while (at > 0 && (requests[at - 1] as T).tookMs < request.tookMs) at--;
  requests.splice(at, 0, request);
  if (requests.length > slowMax) requests.pop();
  if (requests.length === slowMax) piece.floorMs = (requests[slowMax - 1] as T).tookMs;
}
