// Decides which timeline a restore takes by default. Uploaders record how their timelines relate in *relation markers*,
// which are empty objects whose names state the relation. A timeline is a candidate unless it is a copy or has been
// replaced. With several candidates there is no default, because only the operator knows which cluster is the intended
// one.
import { type Mark, type NoteName, noteName, notesFolder, parseNote, type TimelineName } from "../format/names.js";
import { clockSkewMsMax } from "./mark-times.js";
import { type Archive, listNames, writeEmpty } from "./objects.js";

export type Lineage = Readonly<{
  /** A timeline that takes precedence: it stayed in use after this one began, or the operator has chosen it. */
  copyOf: string | undefined;
  /** A later timeline that carries on where this one has ended. */
  replacedBy: string | undefined;
  /**
   * A conflicting timeline: this one has seen it and does not continue it, and it is not a copy. Either may be the
   * intended one.
   */
  rivalOf: string | undefined;
}>;

/**
 * The first and last point of a timeline. `from` is undefined without a base, and `end` if the segments were not
 * listed.
 */
export type Extent = Readonly<{ id: string; from: Mark | undefined; end: Mark | undefined }>;

/** A relation marker that is still to be written. */
export type Note = readonly [owner: TimelineName, relation: NoteName["relation"], other: string];

type Named = Readonly<{ id: string; cluster: string }>;
export const nameOf = ({ id, cluster }: Named): TimelineName => ({ cluster, timeline: id });

/** Markers that refer to a timeline outside `timelines` are ignored. */
export function lineageOf(id: string, timelines: readonly Extent[], notes: readonly NoteName[]): Lineage {
  const written = new Set(notes.map(({ timeline, relation, other }) => `${timeline} ${relation} ${other}`));
  const has = (one: string, relation: NoteName["relation"], other: string) =>
    written.has(`${one} ${relation} ${other}`);
  const originalOf = (one: string, others: readonly Extent[]): string | undefined => {
    const rest = others.filter((other) => other.id !== one);
    const isCopyOf = (other: string) =>
      has(one, "after", other) && has(other, "beside", one) && !has(one, "beside", other);
    return rest.find((other) => isCopyOf(other.id) && originalOf(other.id, rest) === undefined)?.id;
  };
  const knows = (one: string, other: string) => has(one, "after", other) || has(one, "beside", other);
  const own = timelines.find((one) => one.id === id) ?? { id, from: undefined, end: undefined };
  const replaces = ({ id: later, from }: Extent, { id: earlier, end }: Extent): boolean =>
    knows(later, earlier) &&
    !knows(earlier, later) &&
    !has(later, "apart", earlier) &&
    from !== undefined &&
    (end === undefined || (end.revision <= from.revision && end.timeMs <= from.timeMs + clockSkewMsMax)) &&
    originalOf(later, timelines) === undefined;
  const isRival = (other: Extent): boolean =>
    knows(id, other.id) && !replaces(own, other) && originalOf(other.id, timelines) === undefined;
  return {
    copyOf: originalOf(id, timelines),
    replacedBy: timelines.find((later) => replaces(later, own))?.id,
    rivalOf: timelines.find(isRival)?.id,
  };
}

export const isCandidate = ({ copyOf, replacedBy }: Lineage): boolean =>
  copyOf === undefined && replacedBy === undefined;

/** The timeline that a restore takes if none is named. Undefined if the archive leaves a doubt. */
export function defaultTimeline<T extends Lineage>(catalog: readonly T[]): T | undefined {
  const candidates = catalog.filter(isCandidate);
  return candidates.length === 1 ? candidates[0] : undefined;
}

/** The timeline that keeps `id` from being the default. */
export function competitorOf(id: string, timelines: readonly Extent[], notes: readonly NoteName[]): string | undefined {
  const { copyOf, replacedBy } = lineageOf(id, timelines, notes);
  const isRival = (other: Extent): boolean => other.id !== id && isCandidate(lineageOf(other.id, timelines, notes));
  return copyOf ?? replacedBy ?? timelines.find(isRival)?.id;
}

/** The markers that leave neither of two timelines the default. In this order, neither is a copy meanwhile. */
export const rivalryNotes = (later: TimelineName, earlier: TimelineName): Note[] => [
  [later, "beside", earlier.timeline],
  [earlier, "beside", later.timeline],
];

/** Makes `copy` a copy of `original`, whatever their markers said before. It can be repeated after an interruption. */
export async function subordinate(archive: Archive, copy: Named, original: Named): Promise<void> {
  await writeNote(archive, [nameOf(copy), "after", original.id]);
  await writeNote(archive, [nameOf(original), "beside", copy.id]);
  await archive.store.delete(noteName(nameOf(copy), "beside", original.id), archive.signal);
  await archive.store.delete(noteName(nameOf(original), "after", copy.id), archive.signal);
}

export async function readNotes(archive: Archive): Promise<NoteName[]> {
  const notes: NoteName[] = [];
  for await (const { name } of listNames(archive, notesFolder)) {
    const note = parseNote(name);
    if (note !== undefined) notes.push(note);
  }
  return notes;
}

export const writeNote = (archive: Archive, note: Note): Promise<void> => writeEmpty(archive, noteName(...note));
