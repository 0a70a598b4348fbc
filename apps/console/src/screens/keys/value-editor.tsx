import { useLayoutEffect, useRef } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, fromHex } from "../../bytes/byte-string.js";
import { editedBytes, isJson, layOutJson } from "../../bytes/value-forms.js";
import { visibleText } from "../../bytes/visible-text.js";
import { putIfSame } from "../../commands/command.js";
import type { Draft } from "../../keys/drafts.js";
import { say } from "../../language/say.js";
import type { Entry } from "../../member/store.js";
import { useAttempt } from "../../parts/attempt.js";
import { CommandLine } from "../../parts/command-line.js";
import { DiffView } from "../../parts/diff-view.js";
import { Problem } from "../../parts/problem.js";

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
  const { isBusy, error, attempt } = useAttempt();
  const { key, kind, text, seen, lineEnd } = draft;
  const value: ByteString | undefined = kind === "hex" ? fromHex(text) : editedBytes(text, lineEnd);
  const isOvertaken = isRead && (entry?.modRevision ?? "0") !== seen;
  const wasJson = entry !== undefined && isJson(entry.value) && /^\s*[[{]/.test(entry.value);
  const isBroken = wasJson && kind === "text" && !isJson(text);
  const keepsLease = entry?.lease !== undefined;
  const field = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => field.current?.focus({ preventScroll: true }), []);
  const change = (next: Partial<Draft>): void => drafts.keep({ ...draft, ...next });
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (value === undefined) return;
    await attempt(async () => {
      const done = await store.put({ key, value, lease: keepsLease ? "keep" : "none" }, seen);
      if (done.kind === "done") {
        drafts.drop(key);
        notice.value = say("{key} was saved.", { key: visibleText(key) });
      }
      onSaved();
    });
  };
  return (
    <form class="editor" onSubmit={save}>
      {isOvertaken ? (
        <div class="overtaken" role="alert">
          <p>
            <strong>{say("Another client has modified this key.")}</strong>{" "}
            {entry === undefined
              ? say("The key was deleted while you edited it.")
              : say("Your changes compared with the current value:")}
          </p>
          {entry === undefined || value === undefined ? undefined : <DiffView before={entry.value} after={value} />}
          <div class="buttons">
            <button type="button" onClick={() => change({ seen: entry?.modRevision ?? "0" })}>
              {say("Keep my changes")}
            </button>
            <button type="button" onClick={() => drafts.drop(key)}>
              {say("Use the current value")}
            </button>
          </div>
        </div>
      ) : undefined}
      <label class="field">
        {kind === "hex" ? say("Value, as bytes") : say("Value")}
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
        <p class="problem">{say("Enter each byte as two hexadecimal digits: 00 ff 41.")}</p>
      ) : undefined}
      {isBroken ? <p class="problem">{say("The value is no longer valid JSON. You can still save it.")}</p> : undefined}
      <Problem error={error} />
      <div class="buttons">
        <button type="submit" class="main" disabled={value === undefined || isBusy || !isRead || isOvertaken}>
          {say("Save")}
        </button>
        <button type="button" onClick={() => drafts.drop(key)}>
          {say("Discard")}
        </button>
        {kind === "text" && isJson(text) && /^\s*[[{]/.test(text) ? (
          <button type="button" onClick={() => change({ text: layOutJson(text) })}>
            {say("Format JSON")}
          </button>
        ) : undefined}
      </div>
      {value === undefined || value.length > 4000 ? undefined : (
        <CommandLine command={putIfSame({ key, value, keepsLease }, { modRevision: seen })} />
      )}
    </form>
  );
}
