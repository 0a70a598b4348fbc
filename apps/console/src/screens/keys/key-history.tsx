import type { ByteString } from "@quorate/proto/internal/values";
import { useRef, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfKey } from "../../bytes/key-range.js";
import { getCommand } from "../../commands/command.js";
import { type PastEntry, readBeforeCreation, readPast } from "../../keys/read-history.js";
import { translate, formatBytes, formatDateTime } from "../../language/translate.js";
import type { RevisionMetadata } from "../../member/diagnostics.js";
import type { Entry } from "../../member/store.js";
import { CommandLine } from "../../components/command-line.js";
import { DiffView } from "../../components/diff-view.js";
import { usePolled } from "../../components/polled.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { ValueView } from "./value-view.js";

const versionsPerPage = 20;

type KeyHistoryProps = Readonly<{
  name: ByteString;
  /** Undefined for a key that does not exist. */
  entry: Entry | undefined;
  /** Undefined for a user who may not write the key. */
  restore: ((old: Entry) => void) | undefined;
}>;

/**
 * Shows a key's versions since the last compaction, with a diff between any two and a button to restore one. Versions
 * from before the key was deleted and recreated are loaded separately.
 */
export function KeyHistory({ name, entry, restore }: KeyHistoryProps) {
  const { store, diagnostics } = useApp();
  const [versionsMax, setVersionsMax] = useState(versionsPerPage);
  const [showsEarlierGenerations, setShowsEarlierGenerations] = useState(entry === undefined);
  // The selection is stored as revisions, because list indexes shift when the key is written.
  const [chosen, setChosen] = useState<string>();
  const [compared, setCompared] = useState<string>();
  /** Caches the key's version at each revision, which never changes. */
  const known = useRef(new Map<number, Entry>()).current;
  // `past` holds the versions since the key was last created, and `before` those from before that creation.
  const past = usePolled(
    async (signal) => {
      if (entry === undefined) return undefined;
      const read = async (key: ByteString, revision: number): Promise<Entry | undefined> => {
        const found = known.get(revision) ?? (await store.read(key, revision, { signal }));
        if (found !== undefined) known.set(revision, found);
        return found;
      };
      const { entries, end } = await readPast(read, entry, versionsMax);
      return { entries: [entry, ...entries], end };
    },
    { refetchOn: [entry?.modRevision, versionsMax] },
  );
  const before = usePolled(
    async (signal) => {
      const watch = (from: number, stop: AbortSignal) => store.watch(name, from, AbortSignal.any([stop, signal]));
      return showsEarlierGenerations ? readBeforeCreation(watch, entry?.createRevision) : undefined;
    },
    // A change of `about` discards the result and loads again.
    { about: [showsEarlierGenerations] },
  );
  const all: readonly PastEntry[] = [...(past.value?.entries ?? (entry ? [entry] : [])), ...(before.value ?? [])];
  const revisions = all.map(({ modRevision }) => modRevision);
  const revisionMetadata = usePolled(() => diagnostics.changes(revisions), { refetchOn: [revisions.join()] });
  const at = Math.max(0, revisions.indexOf(chosen ?? ""));
  const shown = all[at];
  const other = all.find(({ modRevision }) => modRevision === compared) ?? all[at + 1];
  const error = past.error ?? before.error;
  if (shown === undefined) {
    if (error !== undefined) return <ErrorAlert error={error} />;
    return (
      <p class="faint">
        {before.value === undefined
          ? translate("Searching the history…")
          : translate("The retained history has no earlier version of this key.")}
      </p>
    );
  }
  return (
    <div class="history">
      <ErrorAlert error={error} />
      <ol aria-label={translate("Revisions")}>
        {all.map((one) => (
          <li key={one.modRevision}>
            <button type="button" aria-pressed={one === shown} onClick={() => setChosen(one.modRevision)}>
              {translate("Revision {revision}", { revision: one.modRevision })}
              <span class="faint">
                {translate("version {version}", { version: one.version })} · {formatBytes(one.value.length)}
                {one.deletedIn === undefined
                  ? undefined
                  : ` · ${translate("deleted in revision {revision}", { revision: one.deletedIn })}`}
              </span>
              <Authorship metadata={revisionMetadata.value?.find(({ revision }) => revision === one.modRevision)} />
            </button>
          </li>
        ))}
        <li class="faint">
          {past.value === undefined ? undefined : past.value.end === "created" ? (
            <>
              {translate("The key was created in this revision.")}{" "}
              {!showsEarlierGenerations ? (
                <button type="button" onClick={() => setShowsEarlierGenerations(true)}>
                  {translate("Find earlier versions")}
                </button>
              ) : before.value?.length === 0 ? (
                translate("The retained history has no earlier version of this key.")
              ) : undefined}
            </>
          ) : past.value.end === "compacted" ? (
            translate("Earlier revisions have been compacted.")
          ) : (
            <button type="button" onClick={() => setVersionsMax(versionsMax + versionsPerPage)}>
              {translate("Older revisions")}
            </button>
          )}
        </li>
      </ol>
      <div>
        {restore === undefined || shown.modRevision === entry?.modRevision ? undefined : (
          <div class="buttons">
            <button type="button" onClick={() => restore(shown)}>
              {translate("Restore revision {revision}", { revision: shown.modRevision })}
            </button>
          </div>
        )}
        <ValueView value={shown.value} />
        {all.length === 1 ? undefined : (
          <label>
            {translate("Compared with revision")}{" "}
            <select value={other?.modRevision ?? ""} onChange={({ currentTarget }) => setCompared(currentTarget.value)}>
              {revisions.map((one) => (
                <option key={one} value={one}>
                  {one}
                </option>
              ))}
            </select>
          </label>
        )}
        {other === undefined ? (
          <p class="faint">{translate("There is nothing older to compare it with.")}</p>
        ) : (
          <DiffView before={other.value} after={shown.value} />
        )}
        <CommandLine command={getCommand(rangeOfKey(name), `--rev=${shown.modRevision}`)} />
      </div>
    </div>
  );
}

/** When a value was written, and by whom. */
function Authorship({ metadata }: { metadata: RevisionMetadata | undefined }) {
  if (metadata?.time_us === undefined) return undefined;
  const { user, address, program } = metadata;
  const author = [user, address, program].filter((word) => word !== undefined && word !== "");
  return <span class="faint">{[formatDateTime(Number(metadata.time_us) / 1000), ...author].join(" · ")}</span>;
}
