import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { ByteString } from "../bytes/byte-string.js";
import { typedBytes, visibleText } from "../bytes/visible-text.js";
import { say } from "../language/say.js";

/** A field for bytes, with escapes for those that no keyboard has. It calls back when the text is sent, not while it is typed. */
export function BytesForm(props: {
  label: string;
  value: ByteString;
  verb: string;
  placeholder?: string;
  onSend: (bytes: ByteString) => void;
  /** What stands before the field. */
  children?: ComponentChildren;
}) {
  const { label, value, verb, placeholder, onSend, children } = props;
  const [text, setText] = useState(visibleText(value));
  // The field follows the address without being replaced, so it keeps the focus.
  useLayoutEffect(() => setText(visibleText(value)), [value]);
  const submit = (event: Event): void => {
    event.preventDefault();
    onSend(typedBytes(text));
  };
  return (
    <search>
      <form class="search" onSubmit={submit}>
        {children}
        <input
          type="search"
          aria-label={label}
          placeholder={placeholder ?? say("All keys")}
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <button type="submit">{verb}</button>
      </form>
    </search>
  );
}
