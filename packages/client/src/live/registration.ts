import { isDeepStrictEqual } from "node:util";
import { equalBytes } from "@quorate/common/internal";
import type { CallOptions } from "../call-options.js";
import { checkCallOptions } from "../checks.js";
import { ClientError } from "../client-error.js";
import { backoffMs } from "../clock.js";
import { encodeCopy } from "../codec.js";
import { Emitter } from "../emitter.js";
import type { Comparisons } from "../kv/comparison.js";
import type { Codecs, Entry } from "../kv/entry.js";
import type { KeyspacePorts } from "../kv/keyspace-ports.js";
import type { Operations } from "../kv/operation.js";
import { commitTxn } from "../kv/txn.js";
import type { HeldLease } from "../lease/held-lease.js";
import type { OwnNames } from "../option-names.js";
import { detached } from "../tracing.js";
import type { LiveView } from "./live-view.js";
import { startWithin } from "./start-within.js";

const registerNames = { ttlSeconds: "any" } satisfies OwnNames<RegisterOptions>;

const writeAttemptsMax = 8;
/** How many leases a registration remembers. A key on an older one counts as somebody else's until that expires. */
const leasesMax = 4;

/** The options of a registration. `signal` and `timeoutMs` apply only to the first write. */
export type RegisterOptions = Pick<CallOptions, "signal" | "timeoutMs"> & {
  /** How long the key outlives a process that has died. Default 15. */
  readonly ttlSeconds?: number | undefined;
};

/** The events of a registration, each with the argument of its listeners. */
export type RegistrationEvents = {
  /** The key is gone, may be gone, or was overwritten by somebody else. */
  lost: ClientError;
  /** The key is registered again. */
  registered: undefined;
};

type RawEntry = Entry<Uint8Array, Uint8Array>;

/** The part of a keyspace that reads and writes the encoded key and value. */
type EncodedStore = {
  readonly op: Operations<Uint8Array, Uint8Array>;
  readonly compare: Comparisons<Uint8Array, Uint8Array>;
  get(key: Uint8Array, options: CallOptions): Promise<RawEntry | undefined>;
  view(key: Uint8Array, options: CallOptions): Promise<LiveView<Uint8Array, Uint8Array>>;
};

type RegistrationPorts = KeyspacePorts & { readonly store: EncodedStore };

/**
 * Keeps a key in the store, on a lease of its own, until it is released. It writes the key again after the lease is
 * lost, the key is deleted or the cluster is restored. Only its first write takes the key from another owner. If
 * somebody else has written the key since, it waits for the key's deletion, also after it has lost its lease.
 */
export class Registration<V> implements AsyncDisposable {
  readonly #key: Uint8Array;
  readonly #encode: (value: V) => Uint8Array;
  readonly #ttlSeconds: number;
  readonly #ports: RegistrationPorts;
  readonly #events = new Emitter<RegistrationEvents>(["lost", "registered"]);
  readonly #released = new AbortController();
  #value: Uint8Array;
  #view: LiveView<Uint8Array, Uint8Array> | undefined;
  /** The lease that is being renewed. */
  #lease: HeldLease | undefined;
  /** The leases since the last confirmed write, including that one. A lost one may still hold the key. */
  #leases: readonly HeldLease[] = [];
  /** The key's entry in the last response. */
  #known: RawEntry | undefined;
  /** The entry that the first write has replaced. */
  #replaced: RawEntry | undefined;
  #isRegistered = false;
  /** Aborted when the key may need a repair. */
  #suspicion = new AbortController();
  /** The last of the operations, which run one at a time so that the newest value is written last. Never rejects. */
  #queue: Promise<unknown> = Promise.resolve();

  private constructor(
    key: Uint8Array,
    value: V,
    encode: (value: V) => Uint8Array,
    ttlSeconds: number,
    ports: RegistrationPorts,
  ) {
    this.#key = key;
    this.#encode = encode;
    this.#value = encode(value);
    this.#ttlSeconds = ttlSeconds;
    this.#ports = ports;
  }

  /** @internal */
  static async open<K, V>(
    key: K,
    value: V,
    options: RegisterOptions,
    codecs: Codecs<K, V>,
    ports: RegistrationPorts,
  ): Promise<Registration<V>> {
    checkCallOptions(options, registerNames);
    const encode = (next: V) => encodeCopy(codecs.value, next);
    const registration = new Registration(encodeCopy(codecs.key, key), value, encode, options.ttlSeconds ?? 15, ports);
    const run = (signal: AbortSignal) => registration.#start(signal);
    try {
      await startWithin(ports.caller, options, { subject: "the registration", run, lastError: () => undefined });
    } catch (error) {
      await ports.caller.awaitCleanup(registration.release());
      throw error;
    }
    void detached(() => registration.#maintain());
    return registration;
  }

  /** Whether the store has the key with this registration's lease, as far as the client knows. */
  get isRegistered(): boolean {
    return this.#isRegistered;
  }

  /**
   * Writes a new value. If that fails, the registration keeps the old one.
   * @throws ClientError "client/conflict" while somebody else has the key.
   */
  async update(value: V): Promise<void> {
    const encoded = this.#encode(value);
    try {
      await this.#enqueue(() => this.#write(encoded, { signal: this.#released.signal }));
    } finally {
      this.#suspicion.abort();
    }
  }

  /** @returns a function that removes the listener. */
  on<Name extends keyof RegistrationEvents>(
    name: Name,
    listener: (event: RegistrationEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  /** Deletes the key, unless somebody else has overwritten it. Safe to repeat, also after a failure. @throws ClientError */
  async release(): Promise<void> {
    this.#released.abort();
    this.#isRegistered = false;
    this.#view?.close();
    await this.#queue;
    // Renewals end first, so that the key expires if the revocation fails.
    const leases = this.#leases;
    for (const lease of leases) lease.abandon();
    for (const { id } of leases) {
      await this.#ports.leases.revoke(id, { retryWrites: "always" }).catch((error: unknown) => {
        if (!isLeaseGone(error)) throw error;
      });
    }
    this.#lease = undefined;
    this.#leases = [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  async #start(signal: AbortSignal): Promise<void> {
    const timeoutMs = Number.POSITIVE_INFINITY;
    this.#view = await this.#ports.store.view(this.#key, { signal, timeoutMs });
    this.#view.on("change", () => this.#suspicion.abort());
    this.#view.on("connected", () => this.#suspicion.abort());
    this.#known = this.#view.entry(this.#key);
    await this.#write(this.#value, { signal, timeoutMs }, true);
  }

  async #maintain(): Promise<void> {
    const { caller } = this.#ports;
    const { signal } = this.#released;
    for (let failures = 0; ;) {
      if (failures > 0) await caller.pause(backoffMs(caller.retryBackoff, failures, caller.ports.random()), signal);
      else await caller.pause(Number.POSITIVE_INFINITY, signal, this.#suspicion.signal);
      if (signal.aborted || caller.isClosed) return;
      this.#suspicion = new AbortController();
      try {
        await this.#enqueue(() => this.#repair(signal));
        failures = 0;
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        if (signal.aborted || caller.isClosed) return;
        const fields = { key: this.#name, code: error.code, reason: error.message };
        caller.ports.reporter.log(++failures === 1 ? "warn" : "debug", "cannot register a key again", fields);
      }
    }
  }

  async #repair(signal: AbortSignal): Promise<void> {
    if (this.#isRegistered && this.#isOwn(this.#view?.entry(this.#key))) return;
    // The view may be behind this registration's own write.
    const entry = await this.#ports.store.get(this.#key, { signal });
    this.#known = entry;
    if (this.#isOwn(entry)) return this.#markRegistered();
    if (!this.#mayReplace(entry)) return this.#markLost(this.#conflict("overwritten by somebody else"));
    if (entry === undefined) this.#markLost(this.#conflict("deleted"));
    await this.#write(this.#value, { signal });
  }

  /**
   * Every write is conditional on the entry that it replaces, so that none reaches a successor's key, however late it
   * arrives.
   * @param isFirst the first write takes the key from any other owner.
   * @throws ClientError "client/conflict" if the key is somebody else's.
   */
  async #write(value: Uint8Array, options: CallOptions, isFirst = false): Promise<void> {
    const { caller, store } = this.#ports;
    const lease = await this.#currentLease(options);
    const key = this.#key;
    for (let attempt = 1; isFirst || attempt <= writeAttemptsMax; attempt += 1) {
      const before = isFirst || this.#mayReplace(this.#known) ? this.#known : undefined;
      const txn = {
        // The lease is compared too, because a restored cluster uses revisions again.
        if: [
          store.compare.modRevision(key, "=", before?.modRevision ?? 0n),
          store.compare.lease(key, "=", before?.lease ?? 0n),
        ],
        success: [store.op.put(key, value, { lease: lease.id }), store.op.get(key)],
        failure: [store.op.get(key)],
      } as const;
      const response = await commitTxn(caller, txn, { ...options, retryWrites: "always" }).catch((error: unknown) => {
        if (isLeaseGone(error)) lease.lose(error);
        throw error;
      });
      const entry = response.succeeded ? response.results[1] : response.results[0];
      this.#known = entry;
      // After a lost response, the retry finds what the first attempt has written.
      if (entry?.lease === lease.id && equalBytes(entry.value, value)) {
        if (isFirst) this.#replaced = before;
        this.#value = value;
        this.#leases = [lease];
        if (lease === this.#lease) this.#markRegistered();
        return;
      }
      if (!isFirst && !this.#mayReplace(entry)) {
        const error = this.#conflict("overwritten by somebody else");
        this.#markLost(error);
        throw error;
      }
    }
    throw this.#conflict(`changed during each of ${writeAttemptsMax} attempts to write it`);
  }

  async #currentLease(options: CallOptions): Promise<HeldLease> {
    if (this.#lease !== undefined) return this.#lease;
    const onLost = (error: ClientError) => this.#onLeaseLost(error);
    const ttlSeconds = this.#ttlSeconds;
    this.#lease = await this.#ports.leases.hold({ ...options, ttlSeconds, retryWrites: "always", onLost });
    this.#leases = [...this.#leases, this.#lease].slice(-leasesMax);
    return this.#lease;
  }

  /** Whether the key is free, is on a lease of this registration, or is the predecessor's again after a restore. */
  #mayReplace(entry: RawEntry | undefined): boolean {
    if (entry === undefined || this.#leases.some(({ id }) => id === entry.lease)) return true;
    const replaced = this.#replaced;
    if (entry.lease !== replaced?.lease || entry.createRevision !== replaced.createRevision) return false;
    // Anybody may have written a key without a lease, so that one must be the very same.
    return entry.lease === 0n ? isDeepStrictEqual(entry, replaced) : entry.version <= replaced.version;
  }

  #conflict(what: string): ClientError {
    return new ClientError({ code: "client/conflict", message: `the key "${this.#name}" was ${what}` });
  }

  #isOwn(entry: RawEntry | undefined): boolean {
    return entry !== undefined && entry.lease === this.#lease?.id && equalBytes(entry.value, this.#value);
  }

  /** A lost lease is not revoked, because its key may still serve until the next one replaces it. */
  #onLeaseLost(error: ClientError): void {
    this.#lease = undefined;
    this.#suspicion.abort();
    this.#markLost(error);
  }

  #markLost(error: ClientError): void {
    if (!this.#isRegistered) return;
    this.#isRegistered = false;
    const { caller } = this.#ports;
    if (!caller.isClosed)
      caller.ports.reporter.log("warn", "lost a registration", { key: this.#name, reason: error.message });
    this.#events.emit("lost", error);
  }

  #markRegistered(): void {
    if (this.#isRegistered || this.#released.signal.aborted) return;
    this.#isRegistered = true;
    this.#ports.caller.ports.reporter.log("info", "registered a key", { key: this.#name });
    this.#events.emit("registered", undefined);
  }

  #enqueue(operation: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(operation);
    this.#queue = result.catch(() => {}); // The caller gets the error through `result`.
    return result;
  }

  get #name(): string {
    return new TextDecoder().decode(this.#key);
  }
}

function isLeaseGone(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === "etcd/lease-not-found";
}
