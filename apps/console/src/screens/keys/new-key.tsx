import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, fromText } from "../../bytes/byte-string.js";
import { typedBytes, visibleText } from "../../bytes/visible-text.js";
import { putIfSame } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { ActionDialog } from "../../parts/dialog.js";
import { addressOfKey } from "../../route.js";

/** Writes a key that was not there. One that is there stays as it is. */
export function NewKey({
  beginning,
  onClose,
  onAdded,
}: {
  beginning: ByteString;
  onClose: () => void;
  onAdded: () => void;
}) {
  const { store } = useApp();
  const [name, setName] = useState(visibleText(beginning));
  const [text, setText] = useState("");
  const key = typedBytes(name);
  const value = fromText(text);
  const act = async (): Promise<string> => {
    const change = await store.put({ key, value }, "0");
    if (change.kind === "overtaken") throw new Error(say("This key already exists. Open it to edit it."));
    onAdded();
    location.hash = addressOfKey(key);
    return say("{key} was saved.", { key: visibleText(key) });
  };
  const command = key === "" ? undefined : putIfSame({ key, value, keepsLease: false }, { modRevision: "0" });
  return (
    <ActionDialog title={say("New key")} verb={say("Write")} command={command} act={act} onClose={onClose} isWide>
      <label class="field">
        {say("Key")}
        <input
          class="mono"
          required
          spellcheck={false}
          autocomplete="off"
          value={name}
          onInput={({ currentTarget }) => setName(currentTarget.value)}
        />
      </label>
      <label class="field">
        {say("Value")}
        <textarea
          class="mono"
          rows={8}
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
      </label>
      <p class="faint">{say("Keys can contain any byte: \\x00 to \\xff, \\n, \\t.")}</p>
    </ActionDialog>
  );
}
