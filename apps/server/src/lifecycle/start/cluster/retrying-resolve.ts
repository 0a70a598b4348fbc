import type { Clock, Logger } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { Resolve } from "@quorate/datadir/internal";

const retryMs = 1_000;
/** For all names of one bootstrap together; etcd's limit. */
const resolveTimeoutMs = 30_000;

/**
 * Makes a resolver wait for names that do not resolve yet: a container often starts before its own name is in DNS.
 * @see etcd 3.7.1, netutil.resolveURL.
 */
export function retryingResolve({
  resolve,
  clock,
  logger,
}: {
  resolve: Resolve;
  clock: Clock;
  logger: Logger;
}): Resolve {
  let deadlineMs: number | undefined;
  return async (host) => {
    for (;;) {
      try {
        return await resolve(host);
      } catch (error) {
        deadlineMs ??= clock.monotonicMs() + resolveTimeoutMs;
        if (clock.monotonicMs() >= deadlineMs) throw error;
        const reason = messageOf(error);
        logger.warn("failed to resolve URL Host", { host, "retry-interval": "1s", error: reason });
        await new Promise<void>((retry) => clock.after(retryMs, retry));
      }
    }
  };
}
