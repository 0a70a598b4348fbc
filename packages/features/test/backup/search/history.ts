// The model of the writes: a state is the list of the writes that have led to it.
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import type { OpenReplica } from "@quorate/backup/internal";
import type { Entry } from "@quorate/raft";

/** `hash` covers this write and all before it. */
export type Written = Readonly<{ revision: number; hash: number }>;

/** What a base holds. */
export type State = { index: number; revision: number; writes: Written[] };

export function apply(state: State, { index, data }: Entry): void {
  state.index = index;
  if (data.length === 0) return;
  const digest = createHash("sha256")
    .update(`${state.writes.at(-1)?.hash}`)
    .update(data)
    .digest();
  state.writes.push({ revision: ++state.revision, hash: digest.readUInt32BE() });
}

export function hashAt({ writes }: State, revision: number) {
  return { revision, compactRevision: undefined, hash: writes.findLast((one) => one.revision <= revision)?.hash ?? 0 };
}

/** Whether `longer` begins with all of `writes`. */
export const leadsTo = (writes: readonly Written[], longer: readonly Written[]): boolean =>
  writes.length <= longer.length && writes.at(-1)?.hash === longer[writes.length - 1]?.hash;

export const readState = (path: string): State => JSON.parse(readFileSync(path, "utf8")) as State;

export const openReplica: OpenReplica = (path) => {
  const state = readState(path);
  return {
    get revision() {
      return state.revision;
    },
    get index() {
      return state.index;
    },
    isFull: false,
    apply: (entry) => apply(state, entry),
    settle: async () => {},
    hashKv: async (revision) => hashAt(state, revision),
    tablesDigest: () => "",
    close: async () => writeFileSync(path, JSON.stringify(state)),
  };
};
