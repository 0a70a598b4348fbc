import { type ByteString, fromHex, fromText } from "@quorate/proto/internal/values";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfKey } from "../../bytes/key-range.js";
import { parseTypedBytes, visibleText } from "../../bytes/visible-text.js";
import { putCommand, putIfSame } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { isPermitted } from "../../member/permissions.js";
import { ActionDialog } from "../../components/dialog.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";

/**
 * Creates a key. An existing key is not overwritten, unless the user lacks the read permission that the check needs.
 */
export function NewKey({
  initialPrefix,
  onClose,
  onAdded,
}: {
  initialPrefix: ByteString;
  onClose: () => void;
  /** Called for a key that the user may read. */
  onAdded: (key: ByteString) => void;
}) {
  const { store, session, user } = useApp();
  const [name, setName] = useState(visibleText(initialPrefix));
  const [text, setText] = useState("");
  const [isHex, setHex] = useState(false);
  const key = parseTypedBytes(name);
  const value = isHex ? fromHex(text) : fromText(text);
  const permissionSet = session.rights.value;
  const isWriteOnly =
    key !== "" &&
    isPermitted(permissionSet, "write", rangeOfKey(key)) &&
    !isPermitted(permissionSet, "read", rangeOfKey(key));
  const act = async (): Promise<string | undefined> => {
    if (value === undefined) return undefined;
    if (isWriteOnly) await store.overwrite(key, value);
    else {
      // Revision "0" requires the key to be absent. "overtaken" means that this comparison failed.
      const change = await store.put({ key, value }, "0");
      if (change.kind === "overtaken") throw new Error(translate("This key already exists. Open it to edit it."));
      // A late response must not open the key for the next user.
      if (session.user.peek() === user) onAdded(key);
    }
    return translate("{key} was saved.", { key: visibleText(key) });
  };
  const command =
    key === "" || value === undefined
      ? undefined
      : isWriteOnly
        ? putCommand(key, value)
        : putIfSame({ key, value, keepsLease: false }, { modRevision: "0" });
  return (
    <ActionDialog
      title={translate("New key")}
      confirmLabel={translate("Write")}
      command={command}
      act={act}
      onClose={onClose}
      isWide
    >
      <label class="field">
        {translate("Key")}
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
        <p class="faint">{translate("Type other bytes as \\x00 to \\xff. Any other backslash stands for itself.")}</p>
      ) : (
        <p class="faint">
          {translate("With its escapes replaced, the key is:")}{" "}
          <code>
            <EscapedBytes bytes={key} />
          </code>
        </p>
      )}
      <label class="field">
        {translate("Value")}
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
        {translate("Hexadecimal bytes")}
      </label>
      {value === undefined ? (
        <p class="problem">{translate("Enter each byte as two hexadecimal digits: 00 ff 41.")}</p>
      ) : undefined}
      {isWriteOnly ? (
        <p class="problem">
          {translate("You may not read this key. If it exists, its value and its lease are replaced.")}
        </p>
      ) : undefined}
    </ActionDialog>
  );
}
