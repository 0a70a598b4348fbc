import type { ToCore } from "../contract/core-link.js";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import type { Ticket } from "./fair-queue.js";
import type { Flow } from "./flows.js";
import type { QueueKind, Queued, Scheduler, Task } from "./scheduler.js";

type Request = Extract<ToCore, { serial: number }>;
type Dependencies = Readonly<{ scheduler: Scheduler; requests: PendingRequests }>;

/**
 * Handles a request now if the scheduler allows that, and otherwise when its flow (the requests of its user on its
 * connection) is due.
 */
export function scheduleRequest<R extends Request>(
  dependencies: Dependencies,
  queueKind: QueueKind,
  flow: Flow,
  request: R,
  handle: (request: R, flow: Flow) => void,
): void {
  const task = new RequestTask(dependencies, flow, request, handle);
  if (dependencies.scheduler.canRunNow) return dependencies.scheduler.runNow(task);
  task.ticket = dependencies.scheduler.enqueue(queueKind, task);
  dependencies.requests.register(request.serial, task);
}

class RequestTask<R extends Request> implements Task, RequestOwner {
  readonly flow: Flow;
  readonly request: R;
  ticket: Ticket<Queued> | undefined = undefined;
  readonly #dependencies: Dependencies;
  readonly #handle: (request: R, flow: Flow) => void;

  constructor(dependencies: Dependencies, flow: Flow, request: R, handle: (request: R, flow: Flow) => void) {
    this.flow = flow;
    this.request = request;
    this.#dependencies = dependencies;
    this.#handle = handle;
  }

  get isAbandonable(): boolean {
    return true;
  }

  run(): void {
    if (this.ticket !== undefined) this.#dependencies.requests.unregister(this.request.serial);
    this.#handle(this.request, this.flow);
  }

  cancel(): void {
    if (this.ticket !== undefined) this.#dependencies.scheduler.cancel(this.ticket);
  }

  /** The queue always advances, so only the client's own deadline ends the wait. */
  timeOut(): void {}
}
