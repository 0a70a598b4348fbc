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
  return {
    copyOf: originalOf(id, timelines),
    replacedBy: timelines.find((one) => isLater(one) && originalOf(one, timelines) === undefined),
  };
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
