import type { StreamOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { rpcs } from "../rpc.js";

const intervalMs = 2_000;
/** The interval doubles up to this while there is no response, as when a watcher is behind. */
const intervalMaxMs = 60_000;

/**
 * The progress requests of one watch stream. They are sent periodically, because an idle watch would
 * otherwise resume at the revision of its last event, which may have been compacted long ago.
 */
export class ProgressRequests {
  readonly #caller: Caller;
  readonly #options: StreamOptions;
  readonly #send: () => void;
  readonly #stopped = new AbortController();
  /** Whether the endpoint gets periodic requests. Undefined until it has been probed. */
  #isSupported: boolean | undefined;
  /**
   * The members that were probed, by ID, and whether they report progress only after they have sent all events. A load
   * balancer leads to several.
   */
  readonly #reliable = new Map<bigint, boolean>();
  #isProbing = false;
  /**
   * The number of requests without a response. It is an upper bound, because a member ignores a request while a watcher
   * is behind.
   */
  #outstanding = 0;
  /** How many of the next responses may be for a request of the application. */
  #responsesForApplication = 0;
  #timer: { cancel(): void } | undefined;

  /**
   * @param options name the endpoint of the stream.
   * @param send sends one progress request on the stream.
   */
  constructor(caller: Caller, options: StreamOptions, send: () => void) {
    this.#caller = caller;
    this.#options = options;
    this.#send = send;
    this.#schedule(intervalMs);
  }

  get isOutstanding(): boolean {
    return this.#outstanding > 0;
  }

  requestForApplication(): void {
    this.#request();
    this.#responsesForApplication = this.#outstanding;
  }

  /** Counts a response. @returns whether the application is to see it. */
  received(): boolean {
    this.#schedule(intervalMs);
    this.#outstanding = Math.max(0, this.#outstanding - 1);
    if (this.#responsesForApplication === 0) return false;
    this.#responsesForApplication -= 1;
    return true;
  }

  /**
   * Whether the member is known to report progress only after it has sent all events. Starts a probe if that is
   * unknown.
   */
  isReliable(memberId: bigint): boolean {
    if (!this.#reliable.has(memberId)) void this.#probe(memberId);
    return this.#reliable.get(memberId) === true;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#stopped.abort();
  }

  #request(): void {
    this.#outstanding += 1;
    this.#send();
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#caller.ports.clock.after(delayMs, () => {
      if (this.#isSupported === false) return;
      this.#schedule(Math.min(intervalMaxMs, delayMs * 2));
      if (this.#isSupported) this.#request();
      else void this.#probe();
    });
  }

  /** @param responder the member whose response could not be used, if there was one. */
  async #probe(responder?: bigint): Promise<void> {
    if (this.#isProbing || this.#isSupported === false) return;
    const options = { ...this.#options, signal: this.#stopped.signal };
    this.#isProbing = true;
    try {
      const { header, version } = await this.#caller.call(rpcs.status, {}, options);
      const isReliable = hasReliableProgress(version);
      // A progress request makes etcd's gRPC proxy log an error, or crash before 3.4.19. A proxy reports
      // the version of its cluster, but lists proxies as the members, in a response without a header.
      this.#isSupported ??= isReliable && (await this.#caller.call(rpcs.memberList, {}, options)).header !== undefined;
      this.#reliable.set(header?.memberId ?? 0n, isReliable);
      const isUseful = responder === undefined || this.#reliable.get(responder) === true;
      if (this.#isSupported && isUseful && !options.signal.aborted) this.#request();
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      // After any other failure, the next interval or response leads to another attempt.
      if (error.code === "etcd/permission-denied" || error.code === "etcd/unimplemented") this.#isSupported = false;
    } finally {
      this.#isProbing = false;
    }
  }
}

/** Older releases of etcd can respond ahead of events. Kubernetes requires the same versions. */
function hasReliableProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  if (major !== 3) return major > 3;
  return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31);
}
