import { type ByteString, noBytes } from "../bytes/byte-string.js";
import { type Layout, visiblePieces } from "../bytes/visible-text.js";
import { say } from "../language/say.js";

/** Renders a key or value as inert text. Invisible characters are shown as highlighted escapes. */
export function ShownBytes({ bytes, layout = "line" }: { bytes: ByteString; layout?: Layout }) {
  if (bytes === noBytes) return <span class="faint">{say("(empty)")}</span>;
  return (
    <>
      {visiblePieces(bytes, layout).map(({ text, isEscape }, at) =>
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
