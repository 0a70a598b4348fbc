import { useRef, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, noBytes } from "../../bytes/byte-string.js";
import { getCommand, putIfSame } from "../../commands/command.js";
import { type PastEntry, readBeforeCreation, readPast } from "../../keys/read-history.js";
import { say, sayBytes, sayTime } from "../../language/say.js";
import type { ChangeNote } from "../../member/insight.js";
import type { Entry } from "../../member/store.js";
import { CommandLine } from "../../parts/command-line.js";
import { DiffView } from "../../parts/diff-view.js";
import { ActionDialog } from "../../parts/dialog.js";
import { usePolled } from "../../parts/polled.js";
import { Problem } from "../../parts/problem.js";

const stepsAtOnce = 20;

/**
 * What a key was since the last compaction: any two revisions side by side, and the way back to one of them. A key that was
 * created again has a history of its own.
 */
export function KeyHistory({
  entry,
  mayWrite,
  onRestored,
}: {
  entry: Entry;
  mayWrite: boolean;
  onRestored: () => void;
}) {
  const { store, insight } = useApp();
  const [steps, setSteps] = useState(stepsAtOnce);
  const [isBeforeWanted, setBeforeWanted] = useState(false);
  // Revisions and not places in the list: those move when somebody writes the key.
  const [chosen, setChosen] = useState<string>();
  const [compared, setCompared] = useState<string>();
  const [restored, setRestored] = useState<Entry>();
  /** What a key was at a revision stays as it is, so that it is read once. */
  const known = useRef(new Map<number, Entry>()).current;
  const past = usePolled(
    (signal) => {
      const read = async (key: ByteString, revision: number): Promise<Entry | undefined> => {
        const found = known.get(revision) ?? (await store.read(key, revision, { signal }));
        if (found !== undefined) known.set(revision, found);
        return found;
      };
      return readPast(read, entry, steps);
    },
    undefined,
    [entry.modRevision, steps],
  );
  const before = usePolled(
    async () =>
      isBeforeWanted
        ? readBeforeCreation((from, stop) => store.watch(entry.key, from, stop), entry.createRevision)
        : undefined,
    undefined,
    [isBeforeWanted],
  );
  const all: readonly PastEntry[] = [entry, ...(past.value?.entries ?? []), ...(before.value ?? [])];
  const revisions = all.map(({ modRevision }) => modRevision);
  const notes = usePolled(() => insight.changes(revisions), undefined, [revisions.join()]);
  const at = Math.max(0, revisions.indexOf(chosen ?? ""));
  const shown = all[at] ?? entry;
  const other = all.find(({ modRevision }) => modRevision === compared) ?? all[at + 1];
  return (
    <div class="history">
      <Problem error={past.error ?? before.error} />
      <ol aria-label={say("Revisions")}>
        {all.map((one) => (
          <li key={one.modRevision}>
            <button type="button" aria-pressed={one === shown} onClick={() => setChosen(one.modRevision)}>
              {say("Revision {revision}", { revision: one.modRevision })}
              <span class="faint">
                {say("version {version}", { version: one.version })} · {sayBytes(one.value.length)}
                {one.deletedIn === undefined
                  ? undefined
                  : ` · ${say("deleted in revision {revision}", { revision: one.deletedIn })}`}
              </span>
              <Authorship note={notes.value?.find(({ revision }) => revision === one.modRevision)} />
            </button>
          </li>
        ))}
        <li class="faint">
          {past.value === undefined ? undefined : past.value.end === "created" ? (
            <>
              {say("The key was created in this revision.")}{" "}
              {!isBeforeWanted ? (
                <button type="button" onClick={() => setBeforeWanted(true)}>
                  {say("Find earlier versions")}
                </button>
              ) : before.value?.length === 0 ? (
                say("The retained history has no earlier version of this key.")
              ) : undefined}
            </>
          ) : past.value.end === "compacted" ? (
            say("Earlier revisions have been compacted.")
          ) : (
            <button type="button" onClick={() => setSteps(steps + stepsAtOnce)}>
              {say("Older revisions")}
            </button>
          )}
        </li>
      </ol>
      <div>
        <div class="buttons">
          <label>
            {say("Compared with revision")}{" "}
            <select value={other?.modRevision ?? ""} onChange={({ currentTarget }) => setCompared(currentTarget.value)}>
              {revisions.map((one) => (
                <option key={one} value={one}>
                  {one}
                </option>
              ))}
            </select>
          </label>
          {mayWrite && shown !== entry ? (
            <button type="button" onClick={() => setRestored(shown)}>
              {say("Restore revision {revision}", { revision: shown.modRevision })}
            </button>
          ) : undefined}
        </div>
        {other === undefined ? <p class="faint">{say("There is nothing older to compare it with.")}</p> : undefined}
        <DiffView before={other?.value ?? noBytes} after={shown.value} />
        <CommandLine command={getCommand(entry.key, `--rev=${shown.modRevision}`)} />
      </div>
      {restored === undefined ? undefined : (
        <Restore
          entry={entry}
          old={restored}
          onClose={() => setRestored(undefined)}
          onRestored={() => {
            setChosen(undefined);
            onRestored();
          }}
        />
      )}
    </div>
  );
}

/** When a value was written, and by whom. */
function Authorship({ note }: { note: ChangeNote | undefined }) {
  if (note?.time_us === undefined) return undefined;
  const { user, address, program } = note;
  const who = [user, address, program].filter((word) => word !== undefined && word !== "");
  return <span class="faint">{[sayTime(Number(note.time_us) / 1000), ...who].join(" · ")}</span>;
}

type RestoreProps = Readonly<{ entry: Entry; old: Entry; onClose: () => void; onRestored: () => void }>;

function Restore({ entry, old, onClose, onRestored }: RestoreProps) {
  const { store } = useApp();
  const { key, modRevision, lease } = entry;
  const { value } = old;
  const keepsLease = lease !== undefined;
  const act = async (): Promise<string> => {
    const change = await store.put({ key, value, lease: keepsLease ? "keep" : "none" }, modRevision);
    if (change.kind === "overtaken")
      throw new Error(say("Another client has just modified this key. Review the current value first."));
    onRestored();
    return say("The value of revision {revision} was restored.", { revision: old.modRevision });
  };
  return (
    <ActionDialog
      title={say("Restore revision {revision}", { revision: old.modRevision })}
      verb={say("Restore")}
      command={putIfSame({ key, value, keepsLease }, { modRevision })}
      act={act}
      onClose={onClose}
      isWide
    >
      <p>{say("This value is written as a new revision if the key has not changed since it was loaded:")}</p>
      <DiffView before={entry.value} after={value} />
    </ActionDialog>
  );
}
