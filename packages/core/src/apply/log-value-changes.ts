import type { LogFields, Logger } from "@quorate/common";
import { quoteGoBytes } from "@quorate/common/internal";
import { NamedValueChanges } from "@quorate/proto/internal";
import type { EntryView } from "@quorate/state-machine";

/** Logs each applied change of a cluster setting or a quota, with its author. */
export function logValueChanges(logger: Logger, data: Uint8Array, view: EntryView, requester: LogFields): void {
  const { changes, wholeVersion } = NamedValueChanges.decode(data, view.start, view.end);
  if (wholeVersion > 0n) return;
  for (const { kind, name, value, author, removed } of changes) {
    // A warning, so that changes are also logged at that common level.
    logger.warn(`${removed ? "removed" : "set"} a cluster ${kind}`, {
      name: quoteGoBytes(name).slice(1, -1),
      ...(removed ? {} : { value }),
      ...(author === "" ? {} : { "requested-by": author }),
      ...requester,
    });
  }
}
