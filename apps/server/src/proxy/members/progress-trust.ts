import { ClientError, rpcs } from "@quorate/client";
import type { Clock } from "@quorate/common";
import type { ResponseHeader } from "@quorate/proto";
import type { MemberPool } from "./member-pool.js";

/** The members' versions are fetched again after this time, since members are upgraded or replaced one by one. */
const versionRefreshMs = 60_000;
const statusTimeoutMs = 2_000;

/**
 * Tracks which members' responses to watch progress requests can be trusted. Up to 3.4.24 and 3.5.7, etcd sends one
 * even while watchers are still behind.
 */
export class ProgressTrust {
  readonly #members: MemberPool;
  readonly #clock: Clock;
  readonly #trusted = new Set<bigint>();
  #lastRefreshMs = Number.NEGATIVE_INFINITY;

  constructor(ports: { members: MemberPool; clock: Clock }) {
    this.#members = ports.members;
    this.#clock = ports.clock;
  }

  /** @param metadata a client's credentials, which `Status` needs while authentication is on. */
  trusts(header: ResponseHeader | undefined, metadata: Readonly<Record<string, string>>): boolean {
    const isTrusted = header !== undefined && this.#trusted.has(header.memberId);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#lastRefreshMs > (isTrusted ? versionRefreshMs : statusTimeoutMs)) {
      this.#lastRefreshMs = nowMs;
      for (const { url } of this.#members.client.endpoints()) void this.#refreshVersion(url, metadata);
    }
    return isTrusted;
  }

  async #refreshVersion(endpoint: string, metadata: Readonly<Record<string, string>>): Promise<void> {
    try {
      const options = { endpoint, metadata, timeoutMs: statusTimeoutMs };
      const { header, version } = await this.#members.client.call(rpcs.status, {}, options);
      if (header === undefined) return;
      if (hasReliableProgress(version)) this.#trusted.add(header.memberId);
      else this.#trusted.delete(header.memberId);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error; // On a failed call, the member's previous state stays.
    }
  }
}

/** Whether an etcd of this version waits for its watchers to catch up before it reports progress. */
export function hasReliableProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  if (major !== 3 || minor > 5) return major >= 3;
  return minor === 5 ? patch >= 8 : minor === 4 && patch >= 25;
}
