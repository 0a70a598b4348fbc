// How the timelines of an archive follow each other. It does not depend on clocks.
import { encodeMetadata } from "../format/content.js";
import { seal } from "../format/envelope.js";
import { type NoteName, noteName, notesFolder, parseNote, type TimelineName } from "../format/names.js";
import type { Archive } from "./objects.js";

export type Lineage = Readonly<{
  /** A timeline that was in use before this one began, and still afterwards. */
  copyOf: string | undefined;
  /** A later timeline that is no copy. */
  replacedBy: string | undefined;
  /** A timeline that was in use at the same time, if the archive does not say which of the two is the copy. */
  rivalOf: string | undefined;
}>;

/** @param timelines those that have a base. Notes about others do not count. */
export function lineageOf(id: string, timelines: readonly string[], notes: readonly NoteName[]): Lineage {
  const known = new Set(notes.map(({ timeline, relation, other }) => `${timeline} ${relation} ${other}`));
  const originalOf = (one: string, others: readonly string[]): string | undefined => {
    const rest = others.filter((other) => other !== one);
    return rest.find(
      (other) =>
        known.has(`${one} after ${other}`) &&
        known.has(`${other} beside ${one}`) &&
        originalOf(other, rest) === undefined,
    );
  };
  const knows = (one: string, other: string) =>
    known.has(`${one} after ${other}`) || known.has(`${one} beside ${other}`);
  const isLater = (one: string): boolean => known.has(`${one} after ${id}`) || (knows(one, id) && !knows(id, one));
  const isRival = (one: string): boolean =>
    known.has(`${one} beside ${id}`) && known.has(`${id} beside ${one}`) && originalOf(one, timelines) === undefined;
  return {
    rivalOf: timelines.find(isRival),
    copyOf: originalOf(id, timelines),
    replacedBy: timelines.find((one) => isLater(one) && originalOf(one, timelines) === undefined),
  };
}

/** Before a replaced timeline is deleted: its copies become copies of its successor. */
export async function passOnCopies(
  archive: Archive,
  catalog: readonly (Partial<Lineage> & Readonly<{ id: string; cluster: string }>)[],
  id: string,
): Promise<void> {
  const successor = catalog.find((one) => one.id === catalog.find((deleted) => deleted.id === id)?.replacedBy);
  if (successor === undefined) return;
  const original = { cluster: successor.cluster, timeline: successor.id };
  for (const { id: timeline, cluster } of catalog.filter(({ copyOf }) => copyOf === id)) {
    const copy = { cluster, timeline };
    await writeNote(archive, copy, "after", successor.id);
    await writeNote(archive, original, "beside", timeline);
    await archive.store.delete(noteName(copy, "beside", successor.id), archive.signal);
    await archive.store.delete(noteName(original, "after", timeline), archive.signal);
  }
}

export async function readNotes({ store, signal }: Archive): Promise<NoteName[]> {
  const notes: NoteName[] = [];
  for await (const { name } of store.list(notesFolder, signal)) {
    const note = parseNote(name);
    if (note !== undefined) notes.push(note);
  }
  return notes;
}

export function writeNote(archive: Archive, own: TimelineName, relation: NoteName["relation"], other: string) {
  return writeEmpty(archive, noteName(own, relation, other));
}

/** Writes an object whose name says everything. */
export async function writeEmpty({ store, key, signal }: Archive, name: string): Promise<void> {
  await store.put(name, seal(name, [encodeMetadata({ minLeaseTtlSeconds: 0, hashes: [] })], key), signal);
}
