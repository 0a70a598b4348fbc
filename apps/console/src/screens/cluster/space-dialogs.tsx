import { toBase64 } from "@quorate/proto/internal/values";
import { useApp } from "../../app.js";
import { openEnd } from "../../bytes/key-range.js";
import { parseCommand, plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { RejectionError } from "../../member/gateway.js";
import type { RangeResponse } from "../../member/messages.js";
import { ActionDialog } from "../../components/dialog.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { errorMessage } from "../../components/error-message.js";
import { usePolled } from "../../components/polled.js";
import { defragment } from "./member-actions.js";

/** Compacts the history up to the revision that is current when the dialog is opened. */
export function CompactDialog({ onClose }: { onClose: () => void }) {
  const { connection } = useApp();
  // The polled status could be older than the deletions that the user has just made.
  const { value: revision, error } = usePolled(async (signal) => {
    const request = { key: toBase64(openEnd), count_only: true };
    return (await connection.call<RangeResponse>("kv/range", request, { signal })).header.revision;
  });
  const act = async (): Promise<string> => {
    await connection.call("kv/compaction", { revision }).catch((reason: unknown) => {
      // An earlier compaction has already discarded this history.
      if (!(reason instanceof RejectionError && reason.message.includes("has been compacted"))) throw reason;
    });
    return translate("The history is compacted.");
  };
  return (
    <ActionDialog
      title={translate("Compact the history?")}
      confirmLabel={translate("Compact")}
      isDangerous
      command={revision === undefined ? undefined : plainCommand("compaction", revision)}
      act={act}
      onClose={onClose}
    >
      <p>
        {translate(
          "All deleted keys and earlier values are discarded, and can no longer be read or restored. Current keys stay. A watcher that is behind has to read its keys again.",
        )}
      </p>
      <ErrorAlert error={error} />
    </ActionDialog>
  );
}

/** Defragments the voting members in turn. A learner refuses that, and cannot raise the alarm either. */
export function DefragmentAllDialog({ onClose }: { onClose: () => void }) {
  const { connection, health } = useApp();
  const act = async (): Promise<string> => {
    const failures: string[] = [];
    for (const { member, origin, isResponding } of health.members.value.filter((one) => !one.member.isLearner)) {
      const reason =
        origin === undefined || !isResponding
          ? translate("This browser cannot reach it.")
          : await defragment(connection, origin).then(() => undefined, errorMessage);
      if (reason !== undefined)
        failures.push(translate("{name} is not defragmented: {reason}", { name: member.name, reason }));
    }
    await health.refresh();
    if (failures.length > 0) throw new Error(failures.join(" "));
    return translate("All voting members are defragmented.");
  };
  return (
    <ActionDialog
      title={translate("Defragment all members")}
      confirmLabel={translate("Defragment")}
      command={parseCommand("defrag --cluster --command-timeout=10m")}
      act={act}
      onClose={onClose}
    >
      <p>{translate("Releases the disk space of deleted and compacted data. The member keeps serving requests.")}</p>
    </ActionDialog>
  );
}
