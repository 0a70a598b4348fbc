import { type Client, ClientError, type HeldLease, prefix } from "@quorate/client";
import type { Namespace } from "@quorate/client/internal";
import type { Clock, Logger, Timer } from "@quorate/common";
import { Member, MemberListResponse } from "@quorate/proto";

/** The address at which a proxy can be reached, and the keys under which it registers. */
export type ProxyRegistryOptions = Readonly<{
  /** The proxy's address for clients. If it is empty, clients get the real member list. */
  advertised: string;
  /** Name of this machine. */
  hostname: string;
  /** All proxies register under this key prefix. Undefined: this proxy lists only itself. */
  registration: Readonly<{ prefix: string; ttlSeconds: number }> | undefined;
}>;

/** Pause before a registration is tried again. */
const retryDelayMs = 1_000;

/**
 * Lists the proxies in response to `MemberList`, so that clients that refresh their endpoints stay with the proxies.
 *
 * Registrations have the format of etcd's proxy, which clients with gRPC name resolution read too: a key
 * `prefix/address`, attached to a lease.
 */
export class ProxyRegistry {
  readonly #options: ProxyRegistryOptions;
  readonly #client: Client;
  readonly #namespace: Namespace | undefined;
  readonly #logger: Logger;
  readonly #clock: Clock;
  #lease: HeldLease | undefined;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(
    options: ProxyRegistryOptions,
    ports: { client: Client; namespace: Namespace | undefined; logger: Logger; clock: Clock },
  ) {
    this.#options = options;
    this.#client = ports.client;
    this.#namespace = ports.namespace;
    this.#logger = ports.logger;
    this.#clock = ports.clock;
  }

  /** Registers this proxy, and does so again whenever its lease is lost. */
  async register(): Promise<void> {
    const { registration, advertised, hostname } = this.#options;
    if (registration === undefined || advertised === "" || this.#isClosed) return;
    try {
      const lease = await this.#client.leases.hold({
        ttlSeconds: registration.ttlSeconds,
        onLost: () => this.#registerLater("the lease of this proxy's registration is lost"),
      });
      this.#lease = lease;
      const entry = { Op: 0, Addr: advertised, Metadata: JSON.stringify({ name: hostname }) };
      const key = this.#keyOf(`${registration.prefix}/${advertised}`);
      await this.#client.bytes.put(key, Buffer.from(JSON.stringify(entry)), { lease: lease.id });
      this.#logger.info("registered session with lease", { addr: advertised, "lease-ttl": registration.ttlSeconds });
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      await this.#unregister();
      this.#registerLater(error.message);
    }
  }

  /** Answers MemberList with the proxies. */
  async list(): Promise<Uint8Array> {
    const members = (await this.#registered()) ?? [this.#self()];
    return MemberListResponse.encode({ header: undefined, members });
  }

  /** Whether MemberList is answered here. */
  get overridesMemberList(): boolean {
    return this.#options.advertised !== "";
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#unregister();
  }

  async #unregister(): Promise<void> {
    const lease = this.#lease;
    this.#lease = undefined;
    try {
      await lease?.release();
    } catch (error) {
      if (!(error instanceof ClientError)) throw error; // If the release fails, the lease expires.
    }
  }

  #registerLater(error: string): void {
    if (this.#isClosed) return;
    this.#logger.warn("failed to register this proxy; will try again", { error });
    this.#timer?.cancel();
    this.#timer = this.#clock.after(retryDelayMs, () => void this.register());
  }

  async #registered(): Promise<Member[] | undefined> {
    const { registration } = this.#options;
    if (registration === undefined) return undefined;
    try {
      const { entries } = await this.#client.bytes.read(prefix(this.#keyOf(`${registration.prefix}/`)), {
        limit: listedMax,
      });
      const found = entries.flatMap(({ value }) => decodeRegistration(value));
      return found.length === 0 ? undefined : found;
    } catch (error) {
      if (error instanceof ClientError) return undefined; // The caller falls back to listing only this proxy.
      throw error;
    }
  }

  #self(): Member {
    return Member.create({ name: this.#options.hostname, clientURLs: [this.#options.advertised] });
  }

  #keyOf(text: string): Uint8Array {
    const key = Buffer.from(text);
    return this.#namespace?.prefixed(key) ?? key;
  }
}

/** The most proxies in a member list. */
const listedMax = 1_000;

/** The member that a registration describes, or an empty list if the value is not a registration. */
function decodeRegistration(value: Uint8Array): Member[] {
  try {
    const { Addr, Metadata } = JSON.parse(Buffer.from(value).toString()) as { Addr?: unknown; Metadata?: unknown };
    const { name } = JSON.parse(String(Metadata)) as { name?: unknown };
    if (typeof Addr !== "string") return [];
    return [Member.create({ name: typeof name === "string" ? name : "", clientURLs: [Addr] })];
  } catch {
    return []; // The key belongs to another application.
  }
}
