import { type ByteString, fromHex, isJson, prettyPrintJson } from "@quorate/proto/internal/values";
import { useLayoutEffect, useRef } from "preact/hooks";
import { useApp } from "../../app.js";
import { editedBytes } from "../../bytes/value-formats.js";
import { visibleText } from "../../bytes/visible-text.js";
import { putIfSame } from "../../commands/command.js";
import type { Draft } from "../../keys/drafts.js";
import { translate } from "../../language/translate.js";
import type { Entry } from "../../member/store.js";
import { useAsyncAction } from "../../components/use-async-action.js";
import { CommandLine } from "../../components/command-line.js";
import { DiffView } from "../../components/diff-view.js";
import { ErrorAlert } from "../../components/error-alert.js";

/**
 * Edits a value, and saves it only if the key is unchanged since the edit began. On a conflict it shows a diff, and the
 * user keeps either the edit or the current value.
 */
export function ValueEditor({
  draft,
  isRead,
  entry,
  onSaved,
}: {
  draft: Draft;
  /** False until the key's current state has been loaded. */
  isRead: boolean;
  entry: Entry | undefined;
  onSaved: () => void;
}) {
  const { store, drafts, notice } = useApp();
  const { isBusy, error, attempt } = useAsyncAction();
  const { key, kind, text, seen, lineEnd } = draft;
  const value: ByteString | undefined = kind === "hex" ? fromHex(text) : editedBytes(text, lineEnd);
  // `seen` is the key's `modRevision` when the edit began.
  const hasConflict = isRead && (entry?.modRevision ?? "0") !== seen;
  const wasJson = entry !== undefined && isJson(entry.value) && /^\s*[[{]/.test(entry.value);
  const isInvalidJson = wasJson && kind === "text" && !isJson(text);
  const keepsLease = entry?.lease !== undefined;
  const field = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => field.current?.focus({ preventScroll: true }), []);
  const change = (next: Partial<Draft>): void => drafts.save({ ...draft, ...next });
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (value === undefined) return;
    await attempt(async () => {
      const done = await store.put({ key, value, lease: keepsLease ? "keep" : "none" }, seen);
      if (done.kind === "done") {
        drafts.discard(key);
        notice.value = translate("{key} was saved.", { key: visibleText(key) });
      }
      onSaved();
    });
  };
  return (
    <form class="editor" onSubmit={save}>
      {hasConflict ? (
        <div class="overtaken" role="alert">
          <p>
            <strong>{translate("Another client has modified this key.")}</strong>{" "}
            {entry === undefined
              ? translate("The key was deleted while you edited it.")
              : translate("Your changes compared with the current value:")}
          </p>
          {entry === undefined || value === undefined ? undefined : <DiffView before={entry.value} after={value} />}
          <div class="buttons">
            <button type="button" onClick={() => change({ seen: entry?.modRevision ?? "0" })}>
              {translate("Keep my changes")}
            </button>
            <button type="button" onClick={() => drafts.discard(key)}>
              {translate("Use the current value")}
            </button>
          </div>
        </div>
      ) : undefined}
      <label class="field">
        {kind === "hex" ? translate("Value, as bytes") : translate("Value")}
        <textarea
          ref={field}
          class="mono"
          rows={18}
          spellcheck={false}
          autocomplete="off"
          value={text}
          onInput={({ currentTarget }) => change({ text: currentTarget.value })}
        />
      </label>
      {value === undefined ? (
        <p class="problem">{translate("Enter each byte as two hexadecimal digits: 00 ff 41.")}</p>
      ) : undefined}
      {isInvalidJson ? (
        <p class="problem">{translate("The value is no longer valid JSON. You can still save it.")}</p>
      ) : undefined}
      <ErrorAlert error={error} />
      <div class="buttons">
        <button type="submit" class="main" disabled={value === undefined || isBusy || !isRead || hasConflict}>
          {translate("Save")}
        </button>
        <button type="button" onClick={() => drafts.discard(key)}>
          {translate("Discard")}
        </button>
        {kind === "text" && isJson(text) && /^\s*[[{]/.test(text) ? (
          <button type="button" onClick={() => change({ text: prettyPrintJson(text) })}>
            {translate("Format JSON")}
          </button>
        ) : undefined}
      </div>
      {value === undefined || value.length > 4000 ? undefined : (
        <CommandLine command={putIfSame({ key, value, keepsLease }, { modRevision: seen })} />
      )}
    </form>
  );
}
