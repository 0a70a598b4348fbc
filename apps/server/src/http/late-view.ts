import type { Clock } from "@quorate/common";
import type { MemberView } from "./member-view.js";

const notStarted = "etcdserver: not started";

type Options = Readonly<{ serverVersion: string; waitMs: number }>;

/**
 * The view of a member whose ports open before its data does. etcd opens its metrics port afterwards,
 * so a probe that connects expects a member: it waits for one, up to `waitMs`.
 */
export class LateView implements MemberView {
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #view: MemberView | undefined;

  constructor(options: Options, ports: { clock: Clock }) {
    this.#options = options;
    this.#clock = ports.clock;
  }

  open(view: MemberView): void {
    this.#view = view;
    this.stopWaiting();
  }

  stopWaiting(): void {
    for (const wake of this.#waiting) wake();
  }

  readonly serializableRead = (signal: AbortSignal) => this.#read((view) => view.serializableRead(signal));
  readonly linearizableRead = (signal: AbortSignal) => this.#read((view) => view.linearizableRead(signal));
  readonly versions = () =>
    this.#view?.versions() ?? { server: this.#options.serverVersion, cluster: undefined, storage: undefined };
  readonly refusal = () => this.#view?.refusal?.();
  readonly alarms = () => this.#view?.alarms() ?? [];
  readonly hasLeader = () => this.#view?.hasLeader() ?? false;
  readonly clientUrls = () => this.#view?.clientUrls() ?? [];
  readonly isLearner = () => this.#view?.isLearner() ?? false;
  readonly isDiskFull = () => this.#view?.isDiskFull() ?? false;
  readonly needsCallers = () => this.#view?.needsCallers() ?? false;
  readonly raftStatus = () => this.#view?.raftStatus() ?? {};

  async #read(read: (view: MemberView) => Promise<string | undefined>): Promise<string | undefined> {
    if (this.#view === undefined) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          timer.cancel();
          this.#waiting.delete(wake);
          resolve();
        };
        const timer = this.#clock.after(this.#options.waitMs, wake);
        this.#waiting.add(wake);
      });
    }
    return this.#view === undefined ? notStarted : read(this.#view);
  }
}
