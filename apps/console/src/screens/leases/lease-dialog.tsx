import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say, sayDuration } from "../../language/say.js";
import { useAttempt } from "../../parts/attempt.js";
import { CommandLine } from "../../parts/command-line.js";
import { ActionDialog, Dialog } from "../../parts/dialog.js";
import { Problem } from "../../parts/problem.js";
import { usePolled } from "../../parts/polled.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { addressOfKey } from "../../route.js";
import { leaseOf } from "./lease.js";

const askEveryMs = 1000;
/** Nobody reads a longer list, and `quoratectl` prints it. */
const shownMax = 500;

/** One lease: its keys, and what can be done with it. */
export function LeaseDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const { connection, isReadOnly, notice } = useApp();
  const hex = BigInt(id).toString(16);
  const [isRevoking, setRevoking] = useState(false);
  const { error, attempt } = useAttempt();
  const { value: lease, error: problem } = usePolled(
    async (signal) =>
      leaseOf(id, await connection.ask("lease/timetolive", { ID: id, keys: true }, { signal, isPoll: true })),
    askEveryMs,
  );
  const prolong = (): Promise<void> =>
    attempt(async () => {
      await connection.ask("lease/keepalive", { ID: id });
      notice.value = say("The lease is renewed.");
    });
  const revoke = async (): Promise<string> => {
    await connection.ask("lease/revoke", { ID: id });
    onClose();
    return say("The lease was revoked and its keys were deleted.");
  };
  const keys = lease?.keys ?? [];
  const fault = error ?? problem;
  if (isRevoking) {
    return (
      <ActionDialog
        title={say("Revoke lease {id}?", { id: hex })}
        verb={say("Revoke")}
        isDangerous
        command={plainCommand("lease", "revoke", hex)}
        act={revoke}
        onClose={() => setRevoking(false)}
      >
        <p>{say("{count} {count|key|keys} will be deleted immediately.", { count: keys.length })}</p>
      </ActionDialog>
    );
  }
  return (
    <Dialog title={say("Lease {id}", { id: hex })} onClose={onClose}>
      <Problem error={fault} />
      {lease === undefined ? undefined : (
        <p>
          {say("{left} left of {granted}.", {
            left: sayDuration((lease.endsMs - Date.now()) / 1000),
            granted: sayDuration(lease.grantedSeconds),
          })}
        </p>
      )}
      <ul class="key-links">
        {keys.slice(0, shownMax).map((key) => (
          <li key={key}>
            <a href={addressOfKey(key)}>
              <ShownBytes bytes={key} />
            </a>
          </li>
        ))}
      </ul>
      <CommandLine command={plainCommand("lease", "timetolive", "--keys", hex)} />
      <div class="buttons">
        <button type="button" onClick={onClose}>
          {say("Close")}
        </button>
        {isReadOnly.value ? undefined : (
          <>
            <button type="button" onClick={() => setRevoking(true)}>
              {say("Revoke now")}
            </button>
            <button type="button" onClick={prolong}>
              {say("Renew once")}
            </button>
          </>
        )}
      </div>
      {isReadOnly.value ? undefined : <CommandLine command={plainCommand("lease", "keep-alive", "--once", hex)} />}
    </Dialog>
  );
}
