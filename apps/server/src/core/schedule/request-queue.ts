import type { ToCore } from "../contract/core-link.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import type { Ticket } from "./fair-queue.js";
import type { Flow } from "./flows.js";
import type { Lane, Queued, Scheduler, Task } from "./scheduler.js";

type Request = Extract<ToCore, { serial: number }>;
type Parts = Readonly<{ scheduler: Scheduler; requests: Requests }>;

/** Handles a request now if the scheduler allows that, and otherwise when its flow is due. */
export function scheduleRequest<R extends Request>(
  parts: Parts,
  lane: Lane,
  flow: Flow,
  request: R,
  handle: (request: R, flow: Flow) => void,
): void {
  const task = new RequestTask(parts, flow, request, handle);
  if (parts.scheduler.isFree) return parts.scheduler.runNow(task);
  task.ticket = parts.scheduler.enqueue(lane, task);
  parts.requests.enter(request.serial, task);
}

class RequestTask<R extends Request> implements Task, RequestOwner {
  readonly flow: Flow;
  readonly request: R;
  ticket: Ticket<Queued> | undefined = undefined;
  readonly #parts: Parts;
  readonly #handle: (request: R, flow: Flow) => void;

  constructor(parts: Parts, flow: Flow, request: R, handle: (request: R, flow: Flow) => void) {
    this.flow = flow;
    this.request = request;
    this.#parts = parts;
    this.#handle = handle;
  }

  get isAbandonable(): boolean {
    return true;
  }

  run(): void {
    if (this.ticket !== undefined) this.#parts.requests.leave(this.request.serial);
    this.#handle(this.request, this.flow);
  }

  cancel(): void {
    if (this.ticket !== undefined) this.#parts.scheduler.cancel(this.ticket);
  }

  /** The queue always advances, so only the client's own deadline ends the wait. */
  giveUp(): void {}
}
