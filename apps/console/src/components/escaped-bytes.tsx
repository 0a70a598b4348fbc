import { type ByteString, noBytes } from "@quorate/proto/internal/values";
import { type Layout, visibleSegments } from "../bytes/visible-text.js";
import { translate } from "../language/translate.js";

/** Renders a key or value as inert text. Invisible characters are shown as highlighted escapes. */
export function EscapedBytes({ bytes, layout = "line" }: { bytes: ByteString; layout?: Layout }) {
  if (bytes === noBytes) return <span class="faint">{translate("(empty)")}</span>;
  return (
    <>
      {visibleSegments(bytes, layout).map(({ text, isEscape }, at) =>
        isEscape ? (
          <span key={at} class="escape">
            {text}
          </span>
        ) : (
          text
        ),
      )}
    </>
  );
}
