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
import { type Lease, readLease } from "./lease.js";

const askEveryMs = 1000;
/** The maximum number of keys to list. `quoratectl` can print all of them. */
const shownMax = 500;

/** Shows a lease's TTL and keys, with actions to renew and revoke it. */
export function LeaseDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const { connection, isReadOnly, notice } = useApp();
  const hex = BigInt(id).toString(16);
  const [revoking, setRevoking] = useState<Lease>();
  const { error, attempt } = useAttempt();
  const { value: lease, error: problem } = usePolled((signal) => readLease(connection, id, { signal, isPoll: true }), {
    everyMs: askEveryMs,
    about: [id],
  });
  const prolong = (): Promise<void> =>
    attempt(async () => {
      // Renewing an unknown lease is not an error, but returns a TTL of zero.
      const { result } = await connection.ask<{ result?: { TTL?: string } }>("lease/keepalive", { ID: id });
      if (Number(result?.TTL ?? 0) <= 0)
        throw new Error(say("The lease was not renewed, because it no longer exists."));
      notice.value = say("The lease is renewed.");
    });
  const keys = lease?.keys ?? [];
  const fault = error ?? problem;
  if (revoking !== undefined)
    return <Revoke lease={revoking} onClose={() => setRevoking(undefined)} onDone={onClose} />;
  return (
    <Dialog title={say("Lease {id}", { id: hex })} onClose={onClose}>
      <Problem error={fault} />
      {lease === undefined ? undefined : lease.isGone ? (
        <p>{say("The lease has expired or was revoked.")}</p>
      ) : (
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
            <button type="button" disabled={lease?.isGone !== false} onClick={() => setRevoking(lease)}>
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

/** @param lease as it was when the dialog was opened. */
function Revoke({ lease: { id, keys }, onClose, onDone }: { lease: Lease; onClose: () => void; onDone: () => void }) {
  const { connection } = useApp();
  const hex = BigInt(id).toString(16);
  const revoke = async (): Promise<string> => {
    // The API has no conditional revocation, so this is the latest moment at which the keys can be compared.
    const shown = new Set(keys);
    if ((await readLease(connection, id)).keys.some((key) => !shown.has(key)))
      throw new Error(say("Another client has just attached a key to this lease. Review its keys first."));
    await connection.ask("lease/revoke", { ID: id });
    onDone();
    return say("The lease was revoked and its keys were deleted.");
  };
  return (
    <ActionDialog
      title={say("Revoke lease {id}?", { id: hex })}
      verb={say("Revoke")}
      isDangerous
      command={plainCommand("lease", "revoke", hex)}
      act={revoke}
      onClose={onClose}
    >
      <p>{say("{count} {count|key|keys} will be deleted immediately.", { count: keys.length })}</p>
    </ActionDialog>
  );
}
