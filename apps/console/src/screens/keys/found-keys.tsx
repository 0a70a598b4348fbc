import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import type { ByteString } from "../../bytes/byte-string.js";
import type { KeyRange } from "../../bytes/key-range.js";
import { type Found, findInKeys, foundMax } from "../../keys/find-in-keys.js";
import { say } from "../../language/say.js";
import { Problem } from "../../parts/problem.js";
import { LongList } from "../../parts/long-list.js";
import { usePolled } from "../../parts/polled.js";
import { ShownBytes } from "../../parts/shown-bytes.js";

type FoundKeysProps = Readonly<{
  range: KeyRange;
  part: ByteString;
  /** The search is repeated when one of these changes. */
  againOn: readonly unknown[];
  chosen: ByteString | undefined;
  choose: (key: ByteString) => void;
}>;

const rowHeight = 32;

/** Lists the keys that contain a substring, updating as the search proceeds. */
export function FoundKeys({ range, part, againOn, chosen, choose }: FoundKeysProps) {
  const { store } = useApp();
  const [progress, setProgress] = useState<Found>({ keys: [], seen: 0, total: 0, isDone: false });
  const { value, error } = usePolled(
    async (signal) => {
      let found: Found | undefined;
      const read = (asked: KeyRange, limit: number) => store.keys(asked, limit, { signal });
      for await (found of findInKeys(read, range, part)) if (!signal.aborted) setProgress(found);
      return found;
    },
    { againOn },
  );
  if (error !== undefined) return <Problem error={error} />;
  // During a repeated search the previous result stays, which preserves the scroll position.
  const { keys, seen, total, isDone } = value ?? progress;
  return (
    <>
      <p class="faint" role="status">
        {keys.length >= foundMax
          ? say("Showing the first {found} matches. Enter more text to narrow the search.", { found: foundMax })
          : isDone
            ? say("{found} found among {seen} {seen|key|keys}.", { found: keys.length, seen })
            : say("{found} found so far. {seen} of {total} keys searched.", { found: keys.length, seen, total })}
      </p>
      <LongList
        class="found"
        count={keys.length}
        rowHeight={rowHeight}
        render={(first, count) =>
          keys.slice(first, first + count).map((key) => (
            <div key={key} style={{ height: `${rowHeight}px` }}>
              <button type="button" class={`row ${key === chosen ? "chosen" : ""}`} onClick={() => choose(key)}>
                <ShownBytes bytes={key} />
              </button>
            </div>
          ))
        }
      />
    </>
  );
}
