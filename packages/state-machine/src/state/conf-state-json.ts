import { confStateFromJson, confStateToJson, type SideTable } from "@quorate/datadir/internal";
import type { ConfState } from "@quorate/raft";

const metaBucket: SideTable = "meta";
const confStateKey = "confState";

/** Writes the configuration as of the entry that is being applied. */
export function saveConfState(
  txn: { setBucket(bucket: SideTable, key: string, value: Uint8Array): void },
  confState: ConfState,
): void {
  txn.setBucket(metaBucket, confStateKey, Buffer.from(confStateToJson(confState)));
}

/** The configuration as of the applied index, or undefined when none was ever applied. */
export function loadConfState(store: { bucket(name: string): ReadonlyMap<string, Uint8Array> }): ConfState | undefined {
  const json = store.bucket(metaBucket).get(confStateKey);
  return json === undefined ? undefined : confStateFromJson(Buffer.from(json).toString());
}
