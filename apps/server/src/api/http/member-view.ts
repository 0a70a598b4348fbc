/** What the HTTP pages must know of a member. */
export interface MemberView {
  /** Versions as `/version` shows them; undefined while they are not decided. */
  versions(): { readonly server: string; readonly cluster: string | undefined; readonly storage: string | undefined };
  /**
   * Reads one key of this member's own state, with all rights.
   * @returns the text of the error, or undefined when it could be read.
   */
  serializableRead(signal: AbortSignal): Promise<string | undefined>;
  /** As above, but agreed with a majority first; ends within the request timeout. */
  linearizableRead(signal: AbortSignal): Promise<string | undefined>;
  /** Names of the kinds of alarms that are active, each once: "NOSPACE", "CORRUPT", "UNKNOWN". */
  alarms(): readonly string[];
  /** Says what the repair is doing. Present only while the member is being repaired. */
  repair?(): string;
  /** The error that a linearizable read would end with, while the member knows that it cannot serve. */
  refusal?(): string | undefined;
  /**
   * Waits for the client ports to open, if the member has a leader.
   * @returns why they are closed, or undefined.
   */
  closedPorts?(): Promise<string | undefined>;
  hasLeader(): boolean;
  /** Where clients reach the members of the cluster, this one included. */
  clientUrls(): readonly string[];
  isLearner(): boolean;
  /** Whether writes are refused because this member's disk is full. */
  isDiskFull(): boolean;
  /** Whether clients have to say who they are. */
  needsCallers(): boolean;
  /** The state of consensus for `/debug/vars`; plain values only. */
  raftStatus(): Readonly<Record<string, unknown>>;
}
