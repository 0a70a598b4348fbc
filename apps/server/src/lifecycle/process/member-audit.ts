import type { Clock } from "@quorate/common";
import { isNoSpace } from "@quorate/common/internal";
import { type AuditEvent, AuditFilter, AuditLog, CallAuditor, LineQueue } from "@quorate/features/audit";
import type { MemberState } from "@quorate/state-machine";
import { BackgroundFile } from "@quorate/telemetry/internal";
import type { Config } from "../../config/config.js";
import { fatal, type StartFailure } from "../../failure/start-failure.js";
import { reasonOf } from "../../failure/system-error.js";
import { collectAudit } from "../../metrics/collect-audit.js";
import type { StartContext } from "./daemon.js";

/** How long a start waits for the file. A disk that hangs must not keep the member down. */
const openMs = 2000;

/** The audit log of a member process: its file, its queue and its metrics. */
export class MemberAudit {
  readonly #path: string;
  readonly #context: StartContext;
  readonly #clock: Clock;
  readonly #file: BackgroundFile;
  #opening: Promise<StartFailure | undefined> | undefined;
  #queue: LineQueue | undefined;
  #filter: AuditFilter | undefined;
  /** By thread, with the main thread at 0. */
  #logs: readonly AuditLog[] = [];

  constructor({ path, rotation }: NonNullable<Config["audit"]>, context: StartContext, clock: Clock) {
    this.#path = path;
    this.#context = context;
    this.#clock = clock;
    this.#file = new BackgroundFile(path, rotation, clock);
  }

  /** @returns a failure if the file cannot be opened, unless the cause is a full disk. */
  async open(): Promise<StartFailure | undefined> {
    this.#opening = this.#file.append("").then(
      () => undefined,
      (error: unknown) =>
        isNoSpace(error)
          ? undefined
          : fatal("cannot open the audit log", {
              error: `open ${this.#path}: ${reasonOf(error)}`,
              advice: "Set --audit-log to a file that the member's user may create, read and write.",
            }),
    );
    const timeout = Promise.withResolvers<undefined>();
    const timer = this.#clock.after(openMs, () => timeout.resolve(undefined));
    return Promise.race([this.#opening, timeout.promise]).finally(() => timer.cancel());
  }

  /** Call it before clients are served. */
  attach(state: MemberState): void {
    const { config, logger, metrics } = this.#context;
    const clock = this.#clock;
    const append = async (text: string): Promise<void> => {
      await this.#opening;
      await this.#file.append(text);
    };
    const queue = new LineQueue(config.name, { clock, logger, file: { append } });
    this.#filter = new AuditFilter(state.namedValues);
    const ports = { clock, state, filter: this.#filter, write: queue.add.bind(queue) };
    this.#queue = queue;
    this.#logs = Array.from({ length: 1 + config.apiThreads }, () => new AuditLog(ports));
    collectAudit(metrics, queue.totals);
  }

  /** The auditor of the calls that the main thread serves. */
  createAuditor(): CallAuditor {
    return new CallAuditor(
      (event) => this.receive(0, event),
      (facts) => this.#filter?.admits(facts, undefined) ?? true,
    );
  }

  receive(threadIndex: number, event: AuditEvent): void {
    this.#logs[threadIndex]?.receive(event);
  }

  /** Call it after the last client has gone. It takes at most a second. */
  async close(): Promise<void> {
    await this.#queue?.close();
    void this.#file.close();
  }
}
