/** What decides whether a request is kept. Times are monotonic milliseconds. */
export type EndedRequest = Readonly<{ path: string; endMs: number; tookMs: number; hasFailed: boolean }>;

/** How long requests are kept. */
const hourMs = 3_600_000;
/** The slowest are chosen for each of these pieces of the hour, so that they do not all grow old at once. */
const pieceMs = 300_000;
/** Requests of one method that are kept for being slow, in one piece. */
const slowMax = 16;
/** Failed requests of one method; a flood of one kind does not push out those of another. */
const failedMax = 300;
/** Requests whose callers have asked for their stages. */
const askedMax = 300;

type Piece<T> = { readonly startMs: number; readonly requests: T[]; floorMs: number };

/** The pieces of one method, oldest first. */
type Shelf<T> = { readonly pieces: Piece<T>[]; failed: T[] };

/**
 * The requests of the last hour that are worth a look: the slowest of each method, the failed ones,
 * and those whose callers asked for it. All that most requests cost is one look-up and one
 * comparison.
 */
export class RequestShelves<T extends EndedRequest> {
  readonly #shelves = new Map<string, Shelf<T>>();
  #asked: T[] = [];

  /** True when a request that took so long is among the slowest by now. */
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

/** The fastest one makes room. */
function addSlow<T extends EndedRequest>(piece: Piece<T>, request: T): void {
  const { requests } = piece;
  let at = requests.length;
  while (at > 0 && (requests[at - 1] as T).tookMs < request.tookMs) at--;
  requests.splice(at, 0, request);
  if (requests.length > slowMax) requests.pop();
  if (requests.length === slowMax) piece.floorMs = (requests[slowMax - 1] as T).tookMs;
}
