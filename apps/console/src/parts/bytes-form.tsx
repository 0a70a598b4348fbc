import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { ByteString } from "../bytes/byte-string.js";
import { typedBytes, visibleText } from "../bytes/visible-text.js";
import { say } from "../language/say.js";

/**
 * A search field for bytes, which accepts escapes such as `\xff`. It calls `onSend` on submit, not while the user
 * types.
 */
export function BytesForm(props: {
  label: string;
  value: ByteString;
  verb: string;
  placeholder?: string;
  onSend: (bytes: ByteString) => void;
  /** Rendered before the input field. */
  children?: ComponentChildren;
}) {
  const { label, value, verb, placeholder, onSend, children } = props;
  const [text, setText] = useState(visibleText(value));
  // Update the text in place when the value changes, because remounting the field would lose the focus.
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
