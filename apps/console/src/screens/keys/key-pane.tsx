import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import type { ByteString } from "../../bytes/byte-string.js";
import { rangeOfKey } from "../../bytes/key-range.js";
import { visibleText } from "../../bytes/visible-text.js";
import { editingOf } from "../../bytes/value-forms.js";
import { getCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { Entry } from "../../member/store.js";
import { CommandLine, CopyButton } from "../../parts/command-line.js";
import { Problem } from "../../parts/problem.js";
import { Icon } from "../../parts/icon.js";
import { usePolled } from "../../parts/polled.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { DeleteDialog, RestoreDialog, type Restoring } from "./change-dialogs.js";
import { KeyHistory } from "./key-history.js";
import { ValueEditor } from "./value-editor.js";
import { ValueView } from "./value-view.js";

const entryEveryMs = 4000;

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
  const draft = drafts.of(name);
  const [deleting, setDeleting] = useState<Entry>();
  const [restoring, setRestoring] = useState<Restoring>();
  const [tab, setTab] = useState<"value" | "history">("value");
  const asked = usePolled(async (signal) => ({ entry: await store.read(name, undefined, { signal, isPoll: true }) }), {
    everyMs: entryEveryMs,
    about: [name],
  });
  const entry = asked.value?.entry;
  const written = (before: Entry | undefined): void => {
    asked.askAgain();
    if (before === undefined) onChanged();
  };
  const edit = (): void => {
    if (entry !== undefined)
      drafts.keep({ key: name, seen: entry.modRevision, lineEnd: "\n", ...editingOf(entry.value) });
  };
  return (
    <section class="key-pane" tabIndex={-1} aria-label={say("Key {key}", { key: visibleText(name) })}>
      <header>
        <button
          type="button"
          class="quiet"
          onClick={onClose}
          aria-label={say("Close the key")}
          title={say("Close the key")}
        >
          <Icon name="close" />
        </button>
        <h2>
          <ShownBytes bytes={name} />
        </h2>
        <CopyButton text={visibleText(name)} label={say("Copy the key")} />
      </header>
      <Problem error={asked.error} />
      {asked.value !== undefined && entry === undefined ? <p>{say("This key does not exist.")}</p> : undefined}
      {entry === undefined ? undefined : <Facts entry={entry} />}
      {draft !== undefined ? (
        <ValueEditor draft={draft} isRead={asked.value !== undefined} entry={entry} onSaved={() => written(entry)} />
      ) : asked.value === undefined ? undefined : (
        <>
          <div class="buttons">
            <button type="button" aria-pressed={tab === "value"} onClick={() => setTab("value")}>
              {say("Value")}
            </button>
            <button type="button" aria-pressed={tab === "history"} onClick={() => setTab("history")}>
              {say("History")}
            </button>
            <span class="space" />
            {entry === undefined ? undefined : mayWrite ? (
              <>
                <button type="button" class="main" onClick={edit}>
                  {say("Edit")}
                </button>
                <button type="button" onClick={() => setDeleting(entry)}>
                  {say("Delete")}
                </button>
              </>
            ) : (
              <span class="faint">
                {isReadOnly.value
                  ? say("This console is read-only.")
                  : say("You have read-only permission for this key.")}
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
            asked.askAgain();
            onChanged();
          }}
        />
      )}
      {restoring === undefined ? undefined : (
        <RestoreDialog
          {...restoring}
          onClose={() => setRestoring(undefined)}
          onDone={() => written(restoring.current)}
        />
      )}
    </section>
  );
}

function Facts({ entry }: { entry: Entry }) {
  const { modRevision, createRevision, version, lease } = entry;
  return (
    <dl class="facts">
      <dt>{say("Revision")}</dt>
      <dd>{modRevision}</dd>
      <dt>{say("Version")}</dt>
      <dd>{version}</dd>
      <dt>{say("Create revision")}</dt>
      <dd>{createRevision}</dd>
      <dt>{say("Lease")}</dt>
      <dd>{lease === undefined ? say("none") : BigInt(lease).toString(16)}</dd>
    </dl>
  );
}
