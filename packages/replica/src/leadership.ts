import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import { electionTicks } from "./options.js";
import { ReplicaError } from "./replica-error.js";
import type { Request, Requests } from "./requests.js";
import { idOf, votersIn } from "./member-list.js";

/**
 * The pause between attempts. A failed attempt blocks commands for an election timeout, so they need time to proceed.
 */
const retryTicks = 3 * electionTicks;

/** `to` is the target's name, or undefined for any other voter. `waitTicks` counts down to the next attempt. */
type Transfer = { readonly request: Request; readonly to: string | undefined; waitTicks: number };

/** Implements `Replica.transferLeadership`. */
export class LeadershipTransfers {
  readonly #context: Context;
  readonly #driver: Driver;
  readonly #requests: Requests;
  /** The requested transfers. Only the first is attempted, because a second attempt would cancel it. */
  readonly #transfers = new Set<Transfer>();

  constructor(context: Context, driver: Driver, requests: Requests) {
    this.#context = context;
    this.#driver = driver;
    this.#requests = requests;
  }

  /** @param to undefined for any voter but this member. */
  async transfer(to: string | undefined, signal: AbortSignal | undefined): Promise<void> {
    // The read brings this member's view of the leader and the voters up to date.
    if (to !== undefined) await this.#driver.read(() => {}, signal);
    await this.#requests.open(0, signal, (request) => {
      if (to === undefined && !this.#driver.node.isLeader) return this.#requests.resolve(request, undefined);
      const transfer = { request, to, waitTicks: 0 };
      this.#transfers.add(transfer);
      request.onEnd = () => this.#transfers.delete(transfer);
      if (this.#transfers.size === 1) this.tick();
    });
  }

  tick(): void {
    const [transfer] = this.#transfers;
    const { node, applier } = this.#driver;
    if (transfer === undefined) return;
    const { request, to } = transfer;
    const targets = votersIn(applier.roster).filter((one) =>
      to === undefined ? idOf(one) !== node.id : one.name === to,
    );
    if (targets.length === 0 && to !== undefined) {
      this.#requests.reject(request, new ReplicaError("replica/membership-refused", `"${to}" is not a voter`));
    } else if (targets.length === 0 || targets.some((target) => idOf(target) === node.leader))
      this.#requests.resolve(request, undefined);
    else if (--transfer.waitTicks <= 0) {
      for (const target of targets) this.#attempt(transfer, target).catch(this.#context.fail);
    }
  }

  /** The leader takes no commands during a transfer, so one starts only when its target is ready. */
  async #attempt(transfer: Transfer, { id, name }: { id: string; name: string }): Promise<void> {
    const { node, peers } = this.#driver;
    const { ports, settings } = this.#context;
    const { request } = transfer;
    const { commit } = node.status();
    await new Promise<void>((resolve) => ports.clock.after(settings.tickMs, resolve));
    if (!this.#requests.isOpen(request)) return;
    const report = await peers.requestReport(name);
    if (!this.#requests.isOpen(request) || transfer.waitTicks > 0) return;
    // `problem` is the explanation that the request's timeout error will give. A string report is such an explanation.
    if (typeof report === "string") request.problem = report;
    else if (report.id !== id || report.applied < commit) request.problem = `"${name}" has not caught up`;
    else {
      request.problem = `"${name}" has not won the election`;
      transfer.waitTicks = retryTicks;
      this.#driver.transfer(idOf({ id }));
    }
  }
}
