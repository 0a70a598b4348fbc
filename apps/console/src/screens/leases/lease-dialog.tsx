import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfKey } from "../../bytes/key-range.js";
import { plainCommand } from "../../commands/command.js";
import { translate, formatDuration } from "../../language/translate.js";
import { isPermitted } from "../../member/permissions.js";
import { useAsyncAction } from "../../components/use-async-action.js";
import { CommandLine } from "../../components/command-line.js";
import { ActionDialog, Dialog } from "../../components/dialog.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { usePolled } from "../../components/polled.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { urlOfKey } from "../../route.js";
import { type Lease, readLease } from "./lease.js";

const pollEveryMs = 1000;
/** The maximum number of keys to list. `quoratectl` can print all of them. */
const shownMax = 500;

/** Shows a lease's TTL and keys, with actions to renew and revoke it. */
export function LeaseDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const { connection, isReadOnly, notice, session } = useApp();
  const hex = BigInt(id).toString(16);
  const [revoking, setRevoking] = useState<Lease>();
  const { error, attempt } = useAsyncAction();
  const { value: lease, error: pollError } = usePolled(
    (signal) => readLease(connection, id, { signal, isPoll: true }),
    {
      everyMs: pollEveryMs,
      // A change of `about` discards the result and loads again.
      about: [id],
    },
  );
  const renew = (): Promise<void> =>
    attempt(async () => {
      // Renewing an unknown lease is not an error, but returns a TTL of zero.
      const { result } = await connection.call<{ result?: { TTL?: string } }>("lease/keepalive", { ID: id });
      if (Number(result?.TTL ?? 0) <= 0)
        throw new Error(translate("The lease was not renewed, because it no longer exists."));
      notice.value = translate("The lease is renewed.");
    });
  const keys = lease?.keys ?? [];
  const mayChange =
    !isReadOnly.value && keys.every((key) => isPermitted(session.rights.value, "write", rangeOfKey(key)));
  const shownError = error ?? pollError;
  if (revoking !== undefined)
    return <Revoke lease={revoking} onClose={() => setRevoking(undefined)} onDone={onClose} />;
  return (
    <Dialog title={translate("Lease {id}", { id: hex })} onClose={onClose}>
      <ErrorAlert error={shownError} />
      {lease === undefined ? undefined : lease.isGone ? (
        <p>{translate("The lease has expired or was revoked.")}</p>
      ) : (
        <p>
          {translate("{left} left of {granted}.", {
            left: formatDuration((lease.expiresAtMs - Date.now()) / 1000),
            granted: formatDuration(lease.grantedSeconds),
          })}
        </p>
      )}
      <ul class="key-links">
        {keys.slice(0, shownMax).map((key) => (
          <li key={key}>
            <a href={urlOfKey(key)}>
              <EscapedBytes bytes={key} />
            </a>
          </li>
        ))}
      </ul>
      <CommandLine command={plainCommand("lease", "timetolive", "--keys", hex)} />
      <div class="buttons">
        <button type="button" onClick={onClose}>
          {translate("Close")}
        </button>
        {!mayChange ? undefined : (
          <>
            <button type="button" disabled={lease?.isGone !== false} onClick={() => setRevoking(lease)}>
              {translate("Revoke now")}
            </button>
            <button type="button" onClick={renew}>
              {translate("Renew once")}
            </button>
          </>
        )}
      </div>
      {mayChange ? <CommandLine command={plainCommand("lease", "keep-alive", "--once", hex)} /> : undefined}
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
      throw new Error(translate("Another client has just attached a key to this lease. Review its keys first."));
    await connection.call("lease/revoke", { ID: id });
    onDone();
    return translate("The lease was revoked and its keys were deleted.");
  };
  return (
    <ActionDialog
      title={translate("Revoke lease {id}?", { id: hex })}
      confirmLabel={translate("Revoke")}
      isDangerous
      command={plainCommand("lease", "revoke", hex)}
      act={revoke}
      onClose={onClose}
    >
      <p>{translate("{count} {count|key|keys} will be deleted immediately.", { count: keys.length })}</p>
    </ActionDialog>
  );
}
