import type { MemberId } from "@quorate/common";

/**
 * - `disk`: writes to the log or the database are slow.
 * - `pauses`: the main thread runs late. With `cpu`, a shortage of CPU time is the reason.
 * - `late`: a peer responds late or not at all. With `silent`, it does not respond.
 */
export type OnsetKind = "disk" | "disk-full" | "memory" | "pauses" | "cpu" | "late" | "silent";

/** Times are monotonic milliseconds. */
export type Onset = Readonly<{ kind: OnsetKind; peer: MemberId | undefined; startMs: number }>;

/** `startMs` is undefined if the fault was there at the first observation, because it may be older than this process. */
type Episode = { startMs: number | undefined; lastMs: number; hasRecovered: boolean };

/** A fault that returns after this long is another fault. */
const quietMs = 5000;
/** No diagnosis looks further back, so a fault that has ended this long ago is not reported. */
const reportedMs = 60_000;

/** Remembers when the latest fault of each kind began, so that a diagnosis does not blame it for earlier events. */
export class FaultOnsets {
  /** The latest fault of each kind, by peer. This member's own faults have the key undefined. */
  readonly #episodes = new Map<MemberId | undefined, Map<OnsetKind, Episode>>();

  /** Notes whether a fault was present during a period. */
  observe(kind: OnsetKind, isFaulty: boolean, startMs: number, endMs: number, peer?: MemberId): void {
    const episode = this.#episodes.get(peer)?.get(kind);
    if (episode === undefined) {
      const first = { startMs: undefined, lastMs: isFaulty ? endMs : Number.NEGATIVE_INFINITY };
      this.#episodes.getOrInsertComputed(peer, () => new Map()).set(kind, { ...first, hasRecovered: !isFaulty });
    } else if (isFaulty) {
      const isNew = episode.startMs === undefined || startMs - episode.lastMs >= quietMs;
      // Without requests there are no syncs, so time alone does not show that a disk has recovered.
      if (episode.hasRecovered && isNew) episode.startMs = startMs;
      episode.lastMs = endMs;
      episode.hasRecovered = false;
    } else episode.hasRecovered = true;
  }

  /** Forgets the members that have been removed. */
  keepPeers(peers: readonly MemberId[]): void {
    for (const peer of this.#episodes.keys())
      if (peer !== undefined && !peers.includes(peer)) this.#episodes.delete(peer);
  }

  recent(nowMs: number): Onset[] {
    return [...this.#episodes].flatMap(([peer, ofPeer]) =>
      [...ofPeer].flatMap(([kind, { startMs, lastMs }]) =>
        startMs === undefined || nowMs - lastMs > reportedMs ? [] : [{ kind, peer, startMs }],
      ),
    );
  }
}
