import { ClientError, type ErrorCode } from "../client-error.js";
import { bytes, type Bytes, prefixed, text, toBytes } from "../codec.js";
import type { Leases } from "../lease/leases.js";
import { Keyspace, type KeyspacePorts } from "../kv/keyspace.js";
import { prefix, type Span } from "../span.js";
import { detached } from "../tracing.js";
import type { WatchOptions } from "../watch/watch.js";

const guardAgainMs = 1_000;
const endsGuard: ReadonlySet<ErrorCode> = new Set(["client/closed", "etcd/permission-denied"]);

/** What lines of waiters need of their client. */
export type LinePorts = KeyspacePorts & { readonly leases: Leases };

/** A place in a line: the part of its key behind the name, and when it was taken. */
export type Place = { readonly key: string; readonly createRevision: bigint };

/**
 * A line of waiters: keys under `<name>/`, one per waiter, in the order of their creation. Who created the oldest key is first.
 * The same keys as etcd's own lock and election services use, so both kinds of clients can stand in one line.
 */
export class WaitingLine {
  readonly space: Keyspace<string, Uint8Array>;
  readonly #ports: LinePorts;

  constructor(ports: LinePorts, name: Bytes) {
    this.#ports = ports;
    const start = toBytes(name);
    const slash = new Uint8Array(start.length + 1);
    slash.set(start);
    slash[start.length] = 0x2f;
    this.space = new Keyspace({ key: prefixed(slash, text), value: bytes }, ports);
  }

  /**
   * Waits until every older key is gone.
   * @returns a revision at which the place was there, and the first.
   * @throws ClientError "client/lock-lost" if the own key goes first.
   */
  async waitForTurn(place: Place, signal: AbortSignal, beforeWaiting?: () => void): Promise<bigint> {
    for (;;) {
      const before = await this.space.read(prefix(""), {
        maxCreateRevision: place.createRevision - 1n,
        sort: { by: "create", order: "descend" },
        limit: 1,
        keysOnly: true,
        signal,
      });
      const [rival] = before.entries;
      if (rival === undefined) break;
      beforeWaiting?.();
      await this.waitForEvent(rival.key, { startRevision: before.header.revision + 1n, only: "delete", signal });
    }
    const { entries, header } = await this.space.read(place.key, { signal, keysOnly: true });
    if (entries[0]?.createRevision !== place.createRevision) throw sessionOver(place.key);
    return header.revision;
  }

  /**
   * Tells when a place that was won is gone while it is still used: its lease was revoked, or somebody has deleted the key. The
   * next in line is served at that moment, long before the next renewal of the lease would show it.
   * @param since the revision at which the place was there.
   * @returns ends the watch.
   */
  guard(place: Place, since: bigint, onGone: (error: ClientError) => void): () => void {
    const ended = new AbortController();
    detached(() => this.#waitUntilGone(place, since, ended.signal)).then(
      () => onGone(sessionOver(place.key)),
      (error: unknown) => {
        // Ended, or not allowed to look: a loss still shows with the lease.
        if (!(error instanceof ClientError)) throw error;
      },
    );
    return () => ended.abort();
  }

  async #waitUntilGone(place: Place, since: bigint, signal: AbortSignal): Promise<void> {
    for (let revision: bigint | undefined = since; ; ) {
      try {
        if (
          revision !== undefined &&
          (await this.waitForEvent(place.key, { startRevision: revision + 1n, only: "delete", signal }))
        )
          return;
        const { entries, header } = await this.space.read(place.key, { signal, keysOnly: true });
        if (entries[0]?.createRevision !== place.createRevision) return;
        revision = header.revision;
      } catch (error) {
        if (!(error instanceof ClientError) || signal.aborted || endsGuard.has(error.code)) throw error;
        // The lease may outlive this failure, and the key must be watched for as long.
        await this.#ports.caller.pause(guardAgainMs, signal);
        // A restored cluster has other revisions, so the key is read again first.
        revision = undefined;
      }
    }
  }

  /** @returns false when the history that would tell has been compacted. */
  async waitForEvent(target: string | Span<string>, options: WatchOptions): Promise<boolean> {
    // A member that is cut off from the leader would stay silent about the event.
    const watch = this.space.watch(target, { ...options, hasLeader: options.hasLeader ?? true });
    try {
      for await (const _event of watch) return true;
    } catch (error) {
      // What happened since was compacted away: look at the line again.
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
    } finally {
      watch.cancel();
    }
    return false;
  }
}

export function sessionOver(key: string): ClientError {
  return new ClientError({
    code: "client/lock-lost",
    message: `the key "${key}" is gone: it was deleted, or its lease has ended`,
  });
}
