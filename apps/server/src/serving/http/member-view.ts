/** The state of a member as the HTTP endpoints see it. */
export interface MemberView {
  /** Versions as `/version` shows them; undefined while they are not decided. */
  versions(): { readonly server: string; readonly cluster: string | undefined; readonly storage: string | undefined };
  /**
   * Reads one key from this member's local state, without a permission check.
   * @returns the error message, or undefined on success.
   */
  serializableRead(signal: AbortSignal): Promise<string | undefined>;
  /** Like `serializableRead`, after a ReadIndex. It ends within the request timeout. */
  linearizableRead(signal: AbortSignal): Promise<string | undefined>;
  /** Names of the kinds of alarms that are active, each once: "NOSPACE", "CORRUPT", "UNKNOWN". */
  alarms(): readonly string[];
  /**
   * Describes the progress of a repair. Present only while the member's database is being replaced by a peer's copy.
   */
  repairStatus?(): string;
  /** The error that a linearizable read would end with, while the member knows that it cannot serve. */
  knownReadError?(): string | undefined;
  /**
   * Waits for the client ports to open, if the member has a leader.
   * @returns why they are closed, or undefined.
   */
  whyClientPortsClosed?(): Promise<string | undefined>;
  /**
   * Why clients get no serializable reads although `serializableRead` may succeed, or undefined.
   * @param options with `excusesLostQuorum`, a member that only waits for a leader after its start gives no reason.
   */
  whyReadsAreRefused?(options: Readonly<{ excusesLostQuorum: boolean }>): string | undefined;
  hasLeader(): boolean;
  /** The client URLs of all members, including this one. */
  clientUrls(): readonly string[];
  isLearner(): boolean;
  /** Whether writes are refused because this member's disk is full. */
  isDiskFull(): boolean;
  /** Whether authentication is enabled. */
  isAuthEnabled(): boolean;
  /** The state of consensus for `/debug/vars`; plain values only. */
  raftStatus(): Readonly<Record<string, unknown>>;
}
