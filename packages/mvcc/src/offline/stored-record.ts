/**
 * A change as etcd stores it. Changes are ordered by `main`, the revision, and then by `sub`, the index within
 * the revision. `record` is an encoded mvccpb.KeyValue, which for a deletion has only the key.
 * It is empty where a restore has raised the revision and no key has changed.
 */
export type StoredRecord = Readonly<{ main: number; sub: number; isDeletion: boolean; record: Uint8Array }>;
