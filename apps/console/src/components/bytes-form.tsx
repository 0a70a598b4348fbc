import type { ByteString } from "@quorate/proto/internal/values";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { parseTypedBytes, visibleText } from "../bytes/visible-text.js";
import { translate } from "../language/translate.js";

/**
 * A search field for bytes, which accepts escapes such as `\xff`. It calls `onSubmit` on submit, not while the user
 * types.
 */
export function BytesForm(props: {
  label: string;
  value: ByteString;
  submitLabel: string;
  placeholder?: string;
  onSubmit: (bytes: ByteString) => void;
  /** Rendered before the input field. */
  children?: ComponentChildren;
}) {
  const { label, value, submitLabel, placeholder, onSubmit, children } = props;
  const [text, setText] = useState(visibleText(value));
  // Update the text in place when the value changes, because remounting the field would lose the focus.
  useLayoutEffect(() => setText(visibleText(value)), [value]);
  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit(parseTypedBytes(text));
  };
  return (
    <search>
      <form class="search" onSubmit={submit}>
        {children}
        <input
          type="search"
          aria-label={label}
          placeholder={placeholder ?? translate("All keys")}
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
        <button type="submit">{submitLabel}</button>
      </form>
    </search>
  );
}
