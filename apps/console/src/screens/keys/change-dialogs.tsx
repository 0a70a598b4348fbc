// Each dialog gets the key as it was when the dialog was opened, so that a later poll cannot change what the user
// confirms.
import { useMemo } from "preact/hooks";
import { useApp } from "../../app.js";
import { noBytes } from "../../bytes/byte-string.js";
import { visibleText } from "../../bytes/visible-text.js";
import { deleteIfSame, putIfSame } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { Change, Entry } from "../../member/store.js";
import { ActionDialog } from "../../parts/dialog.js";
import { DiffView } from "../../parts/diff-view.js";
import { ShownBytes } from "../../parts/shown-bytes.js";

type Callbacks = Readonly<{ onClose: () => void; onDone: () => void }>;

function checkDone(change: Change): void {
  if (change.kind === "overtaken")
    throw new Error(say("Another client has just modified this key. Review the current value first."));
}

export function DeleteDialog({ entry, onClose, onDone }: { entry: Entry } & Callbacks) {
  const { store } = useApp();
  const { key, modRevision } = entry;
  const act = async (): Promise<string> => {
    checkDone(await store.delete(key, modRevision));
    onDone();
    return say("{key} was deleted.", { key: visibleText(key) });
  };
  return (
    <ActionDialog
      title={say("Delete this key?")}
      verb={say("Delete")}
      isDangerous
      command={deleteIfSame(key, { modRevision })}
      act={act}
      onClose={onClose}
    >
      <p class="mono">
        <ShownBytes bytes={key} />
      </p>
      <p>
        {say(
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
    return say("The value of revision {revision} was restored.", { revision: old.modRevision });
  };
  return (
    <ActionDialog
      title={say("Restore revision {revision}", { revision: old.modRevision })}
      verb={say("Restore")}
      command={command}
      act={act}
      onClose={onClose}
      isWide
    >
      <p>
        {current === undefined
          ? say("The key is created with this value and without a lease, if it still does not exist:")
          : say("This value is written as a new revision if the key is still at revision {revision}:", {
              revision: modRevision,
            })}
      </p>
      <DiffView before={current?.value ?? noBytes} after={value} />
    </ActionDialog>
  );
}
