// The names of a backup archive's objects. An archive holds *timelines*, each the history of one cluster.
import { ArchiveError } from "../archive-error.js";

export const formatVersion = 1;

/** A point in a history: after log entry `index` the store had `revision`, at or before `timeMs`. */
export type Mark = Readonly<{ index: number; revision: number; timeMs: number }>;

/** The parsed name of a base, which is a copy of the database at the point `at`. */
export type BaseName = Readonly<{ kind: "base"; name: string; timeline: string; cluster: string; at: Mark }>;
/** The parsed name of a segment, which holds the log entries from `firstIndex` to `at.index`. `at` is its end. */
export type SegmentName = Readonly<{
  kind: "log";
  name: string;
  timeline: string;
  cluster: string;
  at: Mark;
  firstIndex: number;
}>;
/** Retention has given up the history before `index`, whether or not its objects are deleted yet. */
export type FloorName = Readonly<{ kind: "floor"; name: string; timeline: string; cluster: string; index: number }>;
export type ObjectName = BaseName | SegmentName | FloorName;

/**
 * `after`: the other timeline existed when this one began. `apart`: this one began without all the writes of the other.
 * `beside`: this one was in use when the other existed.
 */
const relations = ["after", "apart", "beside"] as const;
/** The parsed name of a marker object that records the relation of `timeline` to `other`. */
export type RelationMarkerName = Readonly<{
  name: string;
  timeline: string;
  relation: (typeof relations)[number];
  other: string;
}>;

export type TimelineName = Readonly<{ cluster: string; timeline: string }>;

/** The floor index that marks a whole timeline as deleted. */
export const deletedTimelineFloor = Number.MAX_SAFE_INTEGER;

const padded = (index: number): string => String(index).padStart(16, "0");
const markText = ({ index, revision, timeMs }: Mark): string => `${padded(index)}-r${revision}-t${timeMs}`;

export const folderOf = ({ cluster, timeline }: TimelineName, kind: ObjectName["kind"]): string =>
  `v${formatVersion}/${kind}/${cluster}-${timeline}/`;

/** Sorts before the names of the segments that end at `index` or later, and after all others of the timeline. */
export const beforeSegmentsAt = (timeline: TimelineName, index: number): string =>
  `${folderOf(timeline, "log")}${padded(index)}`;

/** `unique` is random, so that no uploader replaces the object of another. */
export const baseName = (timeline: TimelineName, at: Mark, unique: string): string =>
  `${folderOf(timeline, "base")}${markText(at)}-${unique}.qb`;

export const segmentName = (timeline: TimelineName, at: Mark, firstIndex: number, unique: string): string =>
  `${folderOf(timeline, "log")}${markText(at)}-f${firstIndex}-${unique}.qb`;

export const floorName = (timeline: TimelineName, index: number): string =>
  `${folderOf(timeline, "floor")}${padded(index)}.qb`;

export const relationMarkersFolder = `v${formatVersion}/note/`;

export const relationMarkerName = (
  { cluster, timeline }: TimelineName,
  relation: RelationMarkerName["relation"],
  other: string,
): string => `${relationMarkersFolder}${cluster}-${timeline}-${relation}-${other}.qb`;

/** The parsed name of a marker object that remembers one setting of a timeline's retention. */
export type RetentionMarkerName = Readonly<{
  name: string;
  timeline: string;
  setting: "ageMs" | "days";
  value: number;
}>;

export const retentionFolder = `v${formatVersion}/retention/`;

export const retentionMarkerName = (
  { cluster, timeline }: TimelineName,
  setting: RetentionMarkerName["setting"],
  value: number,
): string => `${retentionFolder}${cluster}-${timeline}-${setting}-${value}.qb`;

export function parseRetentionMarker(name: string): RetentionMarkerName | undefined {
  const [, timeline = "", setting, value] = retentionMarkerPattern.exec(name) ?? [];
  return setting === "ageMs" || setting === "days" ? { name, timeline, setting, value: Number(value) } : undefined;
}

export const acceptancesFolder = `v${formatVersion}/accepted/`;

/** The marker object which records that an operator has accepted the damage with this digest. */
export const acceptanceName = ({ cluster, timeline }: TimelineName, digest: string): string =>
  `${acceptancesFolder}${cluster}-${timeline}-${digest}.qb`;

/** Members that do not upload write and delete this object, to check that they could. */
export const probeName = `v${formatVersion}/probe`;

/** The object with the result of the last verification. */
export const verificationName = `v${formatVersion}/verification`;

export function parseRelationMarker(name: string): RelationMarkerName | undefined {
  const [, timeline = "", relationName, other = ""] = relationMarkerPattern.exec(name) ?? [];
  const relation = relations.find((one) => one === relationName);
  return relation && { name, timeline, relation, other };
}

const relationMarkerPattern = /^v1\/note\/[0-9a-f]{1,16}-([0-9a-f]{12})-([a-z]+)-([0-9a-f]{12})\.qb$/;
const retentionMarkerPattern = /^v1\/retention\/[0-9a-f]{1,16}-([0-9a-f]{12})-([a-zA-Z]+)-(\d+)\.qb$/;
const folderPattern = /^v1\/(base|log|floor)\/([0-9a-f]{1,16})-([0-9a-f]{12})\/([^/]+)\.qb$/;
const markPattern = /^(\d{16})-r(\d{1,16})-t(\d{1,15})(?:-f(\d{1,16}))?-[0-9a-f]{8}$/;

/**
 * @returns undefined for a name that is no part of an archive.
 * @throws ArchiveError "archive/newer-format".
 */
export function parseName(name: string): ObjectName | undefined {
  // A second version in the path belongs to another archive, such as one at URL/v2.
  const version = Number(/^v(\d+)\/(?!(?:.*\/)?v\d+\/).*\.qb$/.exec(name)?.[1]);
  if (version > formatVersion) throw new ArchiveError({ code: "archive/newer-format", object: name, version });
  const [, kind, cluster = "", timeline = "", file = ""] = folderPattern.exec(name) ?? [];
  const common = { name, cluster, timeline };
  if (kind === "floor") return /^\d{16}$/.test(file) ? { kind, ...common, index: Number(file) } : undefined;
  const [, index, revision, timeMs, first] = markPattern.exec(file) ?? [];
  if (index === undefined) return undefined;
  const at = { index: Number(index), revision: Number(revision), timeMs: Number(timeMs) };
  if (kind === "base") return first === undefined ? { kind, ...common, at } : undefined;
  return Number(first) <= at.index ? { kind: "log", ...common, at, firstIndex: Number(first) } : undefined;
}
