import type { ByteString } from "@quorate/proto/internal/values";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfKey } from "../../bytes/key-range.js";
import { visibleText } from "../../bytes/visible-text.js";
import { toEditable } from "../../bytes/value-formats.js";
import { getCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { Entry } from "../../member/store.js";
import { CommandLine, CopyButton } from "../../components/command-line.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { Icon } from "../../components/icon.js";
import { usePolled } from "../../components/polled.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { urlOf } from "../../route.js";
import { DeleteDialog, RestoreDialog, type Restoring } from "./change-dialogs.js";
import { KeyHistory } from "./key-history.js";
import { ValueEditor } from "./value-editor.js";
import { ValueView } from "./value-view.js";

const pollEveryMs = 4000;

type KeyPaneProps = Readonly<{
  name: ByteString;
  mayWrite: boolean;
  /** Called after the key was created or deleted. */
  onChanged: () => void;
  onClose: () => void;
}>;

/** Shows one key's value, metadata and history, with actions to edit, delete and restore it. */
export function KeyPane({ name, mayWrite, onChanged, onClose }: KeyPaneProps) {
  const { store, drafts, isReadOnly } = useApp();
  // The unsaved edit of this key, if any. Its `seen` is the key's `modRevision` when the edit began.
  const draft = drafts.of(name);
  const [deleting, setDeleting] = useState<Entry>();
  const [restoring, setRestoring] = useState<Restoring>();
  const [tab, setTab] = useState<"value" | "history">("value");
  const entryPoll = usePolled(
    async (signal) => ({ entry: await store.read(name, undefined, { signal, isPoll: true }) }),
    {
      everyMs: pollEveryMs,
      // A change of `about` discards the result and loads again.
      about: [name],
    },
  );
  const entry = entryPoll.value?.entry;
  const onWritten = (before: Entry | undefined): void => {
    entryPoll.refetch();
    if (before === undefined) onChanged();
  };
  const edit = (): void => {
    if (entry !== undefined)
      drafts.save({ key: name, seen: entry.modRevision, lineEnd: "\n", ...toEditable(entry.value) });
  };
  return (
    <section class="key-pane" tabIndex={-1} aria-label={translate("Key {key}", { key: visibleText(name) })}>
      <header>
        <button
          type="button"
          class="quiet"
          onClick={onClose}
          aria-label={translate("Close the key")}
          title={translate("Close the key")}
        >
          <Icon name="close" />
        </button>
        <h2>
          <EscapedBytes bytes={name} />
        </h2>
        <CopyButton text={visibleText(name)} label={translate("Copy the key")} />
      </header>
      <ErrorAlert error={entryPoll.error} />
      {entryPoll.value !== undefined && entry === undefined ? (
        <p>{translate("This key does not exist.")}</p>
      ) : undefined}
      {entry === undefined ? undefined : <KeyMetadata entry={entry} />}
      {draft !== undefined ? (
        <ValueEditor
          draft={draft}
          isRead={entryPoll.value !== undefined}
          entry={entry}
          onSaved={() => onWritten(entry)}
        />
      ) : entryPoll.value === undefined ? undefined : (
        <>
          <div class="buttons">
            <button type="button" aria-pressed={tab === "value"} onClick={() => setTab("value")}>
              {translate("Value")}
            </button>
            <button type="button" aria-pressed={tab === "history"} onClick={() => setTab("history")}>
              {translate("History")}
            </button>
            <span class="space" />
            {entry === undefined ? undefined : mayWrite ? (
              <>
                <button type="button" class="main" onClick={edit}>
                  {translate("Edit")}
                </button>
                <button type="button" onClick={() => setDeleting(entry)}>
                  {translate("Delete")}
                </button>
              </>
            ) : (
              <span class="faint">
                {isReadOnly.value
                  ? translate("This console is read-only.")
                  : translate("You have read-only permission for this key.")}
              </span>
            )}
          </div>
          {tab === "history" ? (
            <KeyHistory
              key={entry?.createRevision}
              {...{ name, entry }}
              restore={mayWrite ? (old) => setRestoring({ old, current: entry }) : undefined}
            />
          ) : (
            <>
              {entry === undefined ? undefined : <ValueView value={entry.value} />}
              <CommandLine command={getCommand(rangeOfKey(name))} />
            </>
          )}
        </>
      )}
      {deleting === undefined ? undefined : (
        <DeleteDialog
          entry={deleting}
          onClose={() => setDeleting(undefined)}
          onDone={() => {
            entryPoll.refetch();
            onChanged();
          }}
        />
      )}
      {restoring === undefined ? undefined : (
        <RestoreDialog
          {...restoring}
          onClose={() => setRestoring(undefined)}
          onDone={() => onWritten(restoring.current)}
        />
      )}
    </section>
  );
}

function KeyMetadata({ entry }: { entry: Entry }) {
  const { modRevision, createRevision, version, lease } = entry;
  return (
    <dl class="facts">
      <dt>{translate("Revision")}</dt>
      <dd>{modRevision}</dd>
      <dt>{translate("Version")}</dt>
      <dd>{version}</dd>
      <dt>{translate("Create revision")}</dt>
      <dd>{createRevision}</dd>
      <dt>{translate("Lease")}</dt>
      <dd>
        {lease === undefined ? (
          translate("none")
        ) : (
          <a href={urlOf("leases", { lease })}>{BigInt(lease).toString(16)}</a>
        )}
      </dd>
    </dl>
  );
}
