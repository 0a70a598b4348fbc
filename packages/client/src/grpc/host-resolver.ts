import { experimental, status } from "@grpc/grpc-js";
import { canonicalAddress, lookUpAddresses, splitHostPort } from "@quorate/common/internal";

/** The minimum time between lookups, because grpc-js asks for one after each failed connection. */
const lookupGapMs = 1_000;

/**
 * Resolves `host:port` as members do. The resolver of grpc-js lets slow names delay all others, and cannot take an IPv6 zone.
 * A channel that was idle uses its resolver again after `destroy`.
 */
export class HostResolver implements experimental.Resolver {
  readonly #host: string;
  readonly #port: number;
  readonly #listener: experimental.ResolverListener;
  /** Set during a lookup and the pause after it. It stays set for an IP address, which needs no further lookup. */
  #currentLookup: { needsRepeat: boolean; timer?: NodeJS.Timeout } | undefined;

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    const { host = "", port } = splitHostPort(path) ?? {};
    this.#host = host;
    this.#port = Number(port);
    this.#listener = listener;
  }

  updateResolution(): void {
    if (this.#currentLookup === undefined) void this.#resolve();
    else this.#currentLookup.needsRepeat = true;
  }

  destroy(): void {
    clearTimeout(this.#currentLookup?.timer);
    this.#currentLookup = undefined;
  }

  async #resolve(): Promise<void> {
    this.#currentLookup = { needsRepeat: false };
    const lookup = this.#currentLookup;
    const found = await this.#lookUp();
    if (this.#currentLookup !== lookup) return;
    if (canonicalAddress(this.#host) === undefined) {
      lookup.timer = setTimeout(() => {
        this.#currentLookup = undefined;
        if (lookup.needsRepeat) void this.#resolve();
      }, lookupGapMs).unref();
    }
    lookup.needsRepeat = !found.ok;
    this.#listener(found, {}, null, "");
  }

  async #lookUp(): Promise<experimental.StatusOr<experimental.Endpoint[]>> {
    try {
      const hosts = await lookUpAddresses(this.#host);
      return experimental.statusOrFromValue(hosts.map((host) => ({ addresses: [{ host, port: this.#port }] })));
    } catch (error) {
      const details = `Name resolution failed for ${this.#host}: ${(error as Error).message}`;
      return experimental.statusOrFromError({ code: status.UNAVAILABLE, details });
    }
  }
}
