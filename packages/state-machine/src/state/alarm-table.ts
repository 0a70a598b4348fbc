import { AlarmMember, AlarmType } from "@quorate/proto";
import type { SideTable } from "@quorate/datadir/internal";

const bucket: SideTable = "alarm";
/** How many deactivated alarms are remembered. Clients can raise any number of alarms for nonexistent members. */
const seenMax = 100;

/** Where alarms are kept. A side table holds replicated state other than keys, like a bucket of etcd. */
export interface AlarmStore {
  bucket(name: string): ReadonlyMap<string, Uint8Array>;
}

/** Writes of the entry that is being applied. */
export interface AlarmWriter {
  setBucket(bucket: SideTable, key: string, value: Uint8Array | undefined): void;
}

/** The alarms that are active in the cluster, replicated and kept over restarts. */
export class AlarmTable {
  readonly #active = new Map<string, AlarmMember>();
  /** The alarms that have been active since this member started, for `history`. */
  readonly #seen = new Map<string, AlarmMember>();

  constructor(store: AlarmStore) {
    this.reload(store);
  }

  /** Reads the alarms again: a snapshot has replaced the store. */
  reload(store: AlarmStore): void {
    this.#active.clear();
    for (const key of store.bucket(bucket).keys()) {
      this.#active.set(key, AlarmMember.decode(Buffer.from(key, "latin1")));
    }
  }

  /**
   * The active alarms of a kind; `AlarmType.NONE` means of all kinds. Sorted by their encoded form.
   */
  list(alarm: number): readonly AlarmMember[] {
    const keys = [...this.#active.keys()].sort();
    const all = keys.map((key) => this.#active.get(key) as AlarmMember);
    return alarm === AlarmType.NONE ? all : all.filter((member) => member.alarm === alarm);
  }

  /** Every alarm that has been active since the start, and whether it still is. */
  history(): readonly Readonly<{ member: AlarmMember; isActive: boolean }>[] {
    for (const [key, member] of this.#active) this.#seen.set(key, member);
    return [...this.#seen].map(([key, member]) => ({ member, isActive: this.#active.has(key) }));
  }

  get isEmpty(): boolean {
    return this.#active.size === 0;
  }

  isActive(alarm: number): boolean {
    for (const member of this.#active.values()) if (member.alarm === alarm) return true;
    return false;
  }

  /**
   * Activates an alarm of a member.
   * @returns the alarms to list in the response: this one, or none for `AlarmType.NONE`.
   */
  activate(writer: AlarmWriter, member: AlarmMember): readonly AlarmMember[] {
    if (member.alarm === AlarmType.NONE) return [];
    const key = keyOf(member);
    this.#active.set(key, member);
    this.#seen.set(key, member);
    writer.setBucket(bucket, key, new Uint8Array(0));
    return [member];
  }

  /**
   * Deactivates exactly this alarm of this member.
   * @returns the alarm, or nothing when it was not active.
   */
  deactivate(writer: AlarmWriter, member: AlarmMember): readonly AlarmMember[] {
    const key = keyOf(member);
    const found = this.#active.get(key);
    if (found === undefined) return [];
    this.#active.delete(key);
    if (this.#seen.size > seenMax) this.#seen.delete(key);
    writer.setBucket(bucket, key, undefined);
    return [found];
  }
}

function keyOf(member: AlarmMember): string {
  return Buffer.from(AlarmMember.encode(member)).toString("latin1");
}
