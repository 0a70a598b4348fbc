// Each dialog gets the key as it was when the dialog was opened, so that a later poll cannot change what the user
// confirms.
import { noBytes } from "@quorate/proto/internal/values";
import { useMemo } from "preact/hooks";
import { useApp } from "../../app.js";
import { visibleText } from "../../bytes/visible-text.js";
import { deleteIfSame, putIfSame } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { WriteResult, Entry } from "../../member/store.js";
import { ActionDialog } from "../../components/dialog.js";
import { DiffView } from "../../components/diff-view.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";

/** `onDone` is called after a successful write, and `onClose` whenever the dialog ends. */
type Callbacks = Readonly<{ onClose: () => void; onDone: () => void }>;

/** Throws if a compare-and-swap was "overtaken", which means that another client modified the key first. */
function checkDone(change: WriteResult): void {
  if (change.kind === "overtaken")
    throw new Error(translate("Another client has just modified this key. Review the current value first."));
}

export function DeleteDialog({ entry, onClose, onDone }: { entry: Entry } & Callbacks) {
  const { store } = useApp();
  const { key, modRevision } = entry;
  const act = async (): Promise<string> => {
    checkDone(await store.delete(key, modRevision));
    onDone();
    return translate("{key} was deleted.", { key: visibleText(key) });
  };
  return (
    <ActionDialog
      title={translate("Delete this key?")}
      confirmLabel={translate("Delete")}
      isDangerous
      command={deleteIfSame(key, { modRevision })}
      act={act}
      onClose={onClose}
    >
      <p class="mono">
        <EscapedBytes bytes={key} />
      </p>
      <p>
        {translate(
          "The key is deleted only if it is still at revision {revision}. Its value stays in the history until the next compaction.",
          { revision: modRevision },
        )}
      </p>
    </ActionDialog>
  );
}

/** The old version to restore, and the current version that it replaces, which is undefined if the key is deleted. */
export type Restoring = Readonly<{ old: Entry; current: Entry | undefined }>;

export function RestoreDialog({ old, current, onClose, onDone }: Restoring & Callbacks) {
  const { store } = useApp();
  const { key, value } = old;
  const modRevision = current?.modRevision ?? "0";
  const keepsLease = current?.lease !== undefined;
  const command = useMemo(() => putIfSame({ key, value, keepsLease }, { modRevision }), [old, current]);
  const act = async (): Promise<string> => {
    checkDone(await store.put({ key, value, lease: keepsLease ? "keep" : "none" }, modRevision));
    onDone();
    return translate("The value of revision {revision} was restored.", { revision: old.modRevision });
  };
  return (
    <ActionDialog
      title={translate("Restore revision {revision}", { revision: old.modRevision })}
      confirmLabel={translate("Restore")}
      command={command}
      act={act}
      onClose={onClose}
      isWide
    >
      <p>
        {current === undefined
          ? translate("The key is created with this value and without a lease, if it still does not exist:")
          : translate("This value is written as a new revision if the key is still at revision {revision}:", {
              revision: modRevision,
            })}
      </p>
      <DiffView before={current?.value ?? noBytes} after={value} />
    </ActionDialog>
  );
}
