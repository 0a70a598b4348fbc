import type { Clock } from "@quorate/common";
import type { MemberView } from "./member-view.js";

const notStarted = "etcdserver: not started";
const stopped = "etcdserver: server stopped";
const diverting = "the member applies no entries, and sends its clients to other members";

type Options = Readonly<{ serverVersion: string; waitMs: number }>;

/**
 * A `MemberView` for the time before the member's data is open, when its ports are already bound. etcd opens its
 * metrics port only after its data, so a probe that connects expects a running member. Reads therefore wait up to
 * `waitMs` for the member. A readiness probe waits in the same way for the client ports, which open last.
 */
export class DeferredMemberView implements MemberView {
  readonly #options: Options;
  readonly #clock: Clock;
  /** One callback for each waiting request, which checks whether its wait is over. */
  readonly #waiting = new Set<() => void>();
  #view: MemberView | undefined;
  #phase: "starting" | "serving" | "stopping" = "starting";
  #isDiverting = false;

  constructor(options: Options, ports: { clock: Clock }) {
    this.#options = options;
    this.#clock = ports.clock;
  }

  attach(view: MemberView): void {
    this.#view = view;
    this.#notifyWaiters();
  }

  clientPortsOpened(): void {
    if (this.#phase === "starting") this.#phase = "serving";
    this.#notifyWaiters();
  }

  /** While clients are diverted to other members, the client ports refuse gRPC calls. */
  divert(isDiverted: boolean): void {
    this.#isDiverting = isDiverted;
  }

  stopping(): void {
    this.#phase = "stopping";
    this.#notifyWaiters();
  }

  readonly serializableRead = (signal: AbortSignal) => this.#read((view) => view.serializableRead(signal));
  readonly linearizableRead = (signal: AbortSignal) => this.#read((view) => view.linearizableRead(signal));
  readonly versions = () =>
    this.#view?.versions() ?? { server: this.#options.serverVersion, cluster: undefined, storage: undefined };
  readonly knownReadError = () => this.#view?.knownReadError?.();
  readonly whyReadsAreRefused: NonNullable<MemberView["whyReadsAreRefused"]> = (options) =>
    this.#isDiverting ? diverting : this.#view?.whyReadsAreRefused?.(options);
  readonly alarms = () => this.#view?.alarms() ?? [];
  readonly hasLeader = () => this.#view?.hasLeader() ?? false;
  readonly clientUrls = () => this.#view?.clientUrls() ?? [];
  readonly isLearner = () => this.#view?.isLearner() ?? false;
  readonly isDiskFull = () => this.#view?.isDiskFull() ?? false;
  readonly isAuthEnabled = () => this.#view?.isAuthEnabled() ?? false;
  readonly raftStatus = () => this.#view?.raftStatus() ?? {};

  /**
   * A member without a leader does not wait for its ports. As on etcd, the first pod of a new cluster must pass a
   * readiness probe that excludes the linearizable read, or the others would never be started.
   */
  readonly whyClientPortsClosed = async () => {
    if (this.hasLeader()) await this.#waitUntil(() => this.#phase !== "starting");
    if (this.#phase === "stopping") return stopped;
    return this.#phase === "starting" && this.hasLeader() ? notStarted : undefined;
  };

  async #read(read: (view: MemberView) => Promise<string | undefined>): Promise<string | undefined> {
    await this.#waitUntil(() => this.#view !== undefined || this.#phase === "stopping");
    return this.#view === undefined ? notStarted : read(this.#view);
  }

  /** Waits for at most `waitMs`. */
  async #waitUntil(condition: () => boolean): Promise<void> {
    if (condition()) return;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#waiting.delete(check);
        resolve();
      };
      const check = (): void => (condition() ? end() : undefined);
      const timer = this.#clock.after(this.#options.waitMs, end);
      this.#waiting.add(check);
    });
  }

  #notifyWaiters(): void {
    for (const check of this.#waiting) check();
  }
}
