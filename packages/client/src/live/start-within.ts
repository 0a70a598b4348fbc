import type { CallOptions } from "../call-options.js";
import type { Caller } from "../caller.js";
import { abortedError, ClientError } from "../client-error.js";
import { checkedMs } from "../clock.js";
import { follow } from "../interrupt.js";
import { StatusCode } from "../status-code.js";

/** What `startWithin` supervises: work that goes on in the background once it has started. */
type Start = Readonly<{
  /** For the message of a timeout, such as "the view". */
  subject: string;
  /** Resolves when the work has started. It must reject soon after `signal` aborts. */
  run(signal: AbortSignal): Promise<void>;
  /** The last failure, which explains a timeout. */
  lastError(): ClientError | undefined;
}>;

/** Applies the `signal` and `timeoutMs` of one call to a start that consists of several. @throws ClientError */
export async function startWithin(caller: Caller, options: CallOptions, start: Start): Promise<void> {
  caller.checkActive(options.signal);
  const timeoutMs = checkedMs("timeoutMs", options.timeoutMs ?? caller.timeoutMs);
  const timeout = new AbortController();
  const timer = caller.ports.clock.after(timeoutMs, () => timeout.abort());
  const given = follow(options.signal);
  try {
    await start.run(AbortSignal.any([given.signal, timeout.signal]));
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== "client/aborted") throw error;
    const { mayHaveRun } = error;
    if (given.signal.aborted) throw abortedError(given.signal, error, mayHaveRun);
    const cause = start.lastError();
    const message = `${start.subject} did not start within ${timeoutMs} ms${cause ? `: ${cause.message}` : ""}`;
    throw new ClientError({ code: "client/deadline", message, status: StatusCode.DeadlineExceeded, mayHaveRun, cause });
  } finally {
    timer.cancel();
    given.stop();
  }
}
