import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, fromHex, fromText } from "../../bytes/byte-string.js";
import { rangeOfKey } from "../../bytes/key-range.js";
import { typedBytes, visibleText } from "../../bytes/visible-text.js";
import { putCommand, putIfSame } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { may } from "../../member/rights.js";
import { ActionDialog } from "../../parts/dialog.js";
import { ShownBytes } from "../../parts/shown-bytes.js";

/**
 * Creates a key. An existing key is not overwritten, unless the user lacks the read permission that the check needs.
 */
export function NewKey({
  beginning,
  onClose,
  onAdded,
}: {
  beginning: ByteString;
  onClose: () => void;
  /** Called for a key that the user may read. */
  onAdded: (key: ByteString) => void;
}) {
  const { store, session } = useApp();
  const [name, setName] = useState(visibleText(beginning));
  const [text, setText] = useState("");
  const [isHex, setHex] = useState(false);
  const key = typedBytes(name);
  const value = isHex ? fromHex(text) : fromText(text);
  const rights = session.rights.value;
  const isWriteOnly = key !== "" && may(rights, "write", rangeOfKey(key)) && !may(rights, "read", rangeOfKey(key));
  const act = async (): Promise<string | undefined> => {
    if (value === undefined) return undefined;
    if (isWriteOnly) await store.overwrite(key, value);
    else {
      const change = await store.put({ key, value }, "0");
      if (change.kind === "overtaken") throw new Error(say("This key already exists. Open it to edit it."));
      onAdded(key);
    }
    return say("{key} was saved.", { key: visibleText(key) });
  };
  const command =
    key === "" || value === undefined
      ? undefined
      : isWriteOnly
        ? putCommand(key, value)
        : putIfSame({ key, value, keepsLease: false }, { modRevision: "0" });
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
      {key === fromText(name) ? (
        <p class="faint">{say("Type other bytes as \\x00 to \\xff. Any other backslash stands for itself.")}</p>
      ) : (
        <p class="faint">
          {say("With its escapes replaced, the key is:")}{" "}
          <code>
            <ShownBytes bytes={key} />
          </code>
        </p>
      )}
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
      <label class="check">
        <input type="checkbox" checked={isHex} onChange={({ currentTarget }) => setHex(currentTarget.checked)} />
        {say("Hexadecimal bytes")}
      </label>
      {value === undefined ? (
        <p class="problem">{say("Enter each byte as two hexadecimal digits: 00 ff 41.")}</p>
      ) : undefined}
      {isWriteOnly ? (
        <p class="problem">{say("You may not read this key. If it exists, its value and its lease are replaced.")}</p>
      ) : undefined}
    </ActionDialog>
  );
}
