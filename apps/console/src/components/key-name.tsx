import type { ByteString } from "@quorate/proto/internal/values";
import { EscapedBytes } from "./escaped-bytes.js";

/** A key in a row of a `VirtualList`. It wraps, and one that needs more than six lines loses its beginning. */
export function KeyName({ bytes }: { bytes: ByteString }) {
  return (
    <span class="name key-name">
      <span>
        <EscapedBytes bytes={bytes} />
      </span>
    </span>
  );
}
