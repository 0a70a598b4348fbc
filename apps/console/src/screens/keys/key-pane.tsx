import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import type { ByteString } from "../../bytes/byte-string.js";
import { visibleText } from "../../bytes/visible-text.js";
import { editingOf } from "../../bytes/value-forms.js";
import { deleteIfSame, getCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { Entry } from "../../member/store.js";
import { CommandLine, CopyButton } from "../../parts/command-line.js";
import { ActionDialog } from "../../parts/dialog.js";
import { Problem } from "../../parts/problem.js";
import { Icon } from "../../parts/icon.js";
import { usePolled } from "../../parts/polled.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { KeyHistory } from "./key-history.js";
import { ValueEditor } from "./value-editor.js";
import { ValueView } from "./value-view.js";

const entryEveryMs = 4000;

type KeyPaneProps = Readonly<{
  name: ByteString;
  mayWrite: boolean;
  onChanged: () => void;
  onClose: () => void;
}>;

/** One key: its value, what is known of it, what it was, and how it is changed. */
export function KeyPane({ name, mayWrite, onChanged, onClose }: KeyPaneProps) {
  const { store, drafts, isReadOnly } = useApp();
  const draft = drafts.of(name);
  const [isDeleting, setDeleting] = useState(false);
  const [tab, setTab] = useState<"value" | "history">("value");
  const asked = usePolled(
    async (signal) => ({ entry: await store.read(name, undefined, { signal, isPoll: true }) }),
    entryEveryMs,
    [name],
  );
  const entry = asked.value?.entry;
  const edit = (): void => {
    if (entry !== undefined)
      drafts.keep({ key: name, seen: entry.modRevision, lineEnd: "\n", ...editingOf(entry.value) });
  };
  return (
    <section class="key-pane" aria-label={say("Key {key}", { key: visibleText(name) })}>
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
        <ValueEditor
          draft={draft}
          isRead={asked.value !== undefined}
          entry={entry}
          onSaved={() => {
            asked.askAgain();
            onChanged();
          }}
        />
      ) : entry === undefined ? undefined : (
        <>
          <div class="buttons">
            <button type="button" aria-pressed={tab === "value"} onClick={() => setTab("value")}>
              {say("Value")}
            </button>
            <button type="button" aria-pressed={tab === "history"} onClick={() => setTab("history")}>
              {say("History")}
            </button>
            <span class="space" />
            {mayWrite ? (
              <>
                <button type="button" class="main" onClick={edit}>
                  {say("Edit")}
                </button>
                <button type="button" onClick={() => setDeleting(true)}>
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
          {tab === "value" ? (
            <ValueView value={entry.value} />
          ) : (
            <KeyHistory key={entry.createRevision} entry={entry} mayWrite={mayWrite} onRestored={asked.askAgain} />
          )}
          {tab === "value" ? <CommandLine command={getCommand(name)} /> : undefined}
        </>
      )}
      {isDeleting && entry !== undefined ? (
        <DeleteKey
          entry={entry}
          onClose={() => setDeleting(false)}
          onDeleted={() => {
            onChanged();
            onClose();
          }}
        />
      ) : undefined}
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

function DeleteKey({ entry, onClose, onDeleted }: { entry: Entry; onClose: () => void; onDeleted: () => void }) {
  const { store } = useApp();
  const { key, modRevision } = entry;
  const act = async (): Promise<string> => {
    const change = await store.delete(key, modRevision);
    if (change.kind === "overtaken")
      throw new Error(say("Another client has just modified this key. Review the current value first."));
    onDeleted();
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
          "The key is deleted only if it has not changed since it was loaded. Its value stays in the history until the next compaction.",
        )}
      </p>
    </ActionDialog>
  );
}
