import type { ByteString } from "@quorate/proto/internal/values";
import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import type { KeyRange } from "../../bytes/key-range.js";
import { type SearchProgress, findInKeys, matchesMax } from "../../keys/find-in-keys.js";
import { translate } from "../../language/translate.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { VirtualList } from "../../components/virtual-list.js";
import { usePolled } from "../../components/polled.js";
import { KeyName } from "../../components/key-name.js";

type FoundKeysProps = Readonly<{
  range: KeyRange;
  substring: ByteString;
  /** The search is repeated when one of these changes. */
  refetchOn: readonly unknown[];
  /** The key whose details are open. `choose` opens another one. */
  chosen: ByteString | undefined;
  choose: (key: ByteString) => void;
}>;

const rowHeightMin = 32;

/** Lists the keys that contain a substring, updating as the search proceeds. */
export function FoundKeys({ range, substring, refetchOn, chosen, choose }: FoundKeysProps) {
  const { store } = useApp();
  const [progress, setProgress] = useState<SearchProgress>({ keys: [], seen: 0, total: 0, isDone: false });
  const { value, error } = usePolled(
    async (signal) => {
      let found: SearchProgress | undefined;
      const read = (readRange: KeyRange, limit: number) => store.keys(readRange, limit, { signal });
      for await (found of findInKeys(read, range, substring)) if (!signal.aborted) setProgress(found);
      return found;
    },
    { refetchOn },
  );
  if (error !== undefined) return <ErrorAlert error={error} />;
  // During a repeated search the previous result stays, which preserves the scroll position.
  const { keys, seen, total, isDone } = value ?? progress;
  return (
    <>
      <p class="faint" role="status">
        {keys.length >= matchesMax
          ? translate("Showing the first {found} matches. Enter more text to narrow the search.", { found: matchesMax })
          : isDone
            ? translate("{found} found among {seen} {seen|key|keys}.", { found: keys.length, seen })
            : translate("{found} found so far. {seen} of {total} keys searched.", { found: keys.length, seen, total })}
      </p>
      <VirtualList
        class="found"
        count={keys.length}
        rowHeightMin={rowHeightMin}
        render={(first, count) =>
          keys.slice(first, first + count).map((key) => (
            <button key={key} type="button" class={`row ${key === chosen ? "chosen" : ""}`} onClick={() => choose(key)}>
              <KeyName bytes={key} />
            </button>
          ))
        }
      />
    </>
  );
}
