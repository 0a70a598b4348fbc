/** A key as returned by a read. Keys and values are latin1 strings, so that they compare as bytes do. */
export type KeyState = Readonly<{
  key: string;
  value: string;
  createRevision: number;
  modRevision: number;
  version: number;
  /** 0 for none. */
  lease: bigint;
}>;

/** A change of one key. */
export type KeyEvent = Readonly<
  { kind: "put"; key: string; value: string; lease: bigint } | { kind: "delete"; key: string }
>;

/** What a revision of the store changed, in order. */
export type HistoryRevision = Readonly<{ revision: number; events: readonly KeyEvent[] }>;

/** One key, or with `end` the keys in [key, end). */
export type KeySpan = Readonly<{ key: string; end?: string | undefined }>;

/** A comparison of a transaction (etcd's `Compare`). A missing key has revisions and a version of 0, and no value. */
export type Guard = Readonly<{
  key: string;
  relation: "equal" | "greater" | "less";
  target: Readonly<{ kind: "version" | "create" | "mod"; number: number } | { kind: "value"; value: string }>;
}>;

/** A client's request. */
export type KeyRequest = Readonly<
  | { kind: "put"; key: string; value: string; lease: bigint }
  | ({ kind: "delete" } & KeySpan)
  | ({ kind: "range" } & KeySpan)
  | { kind: "txn"; guards: readonly Guard[]; success: readonly KeyRequest[]; failure: readonly KeyRequest[] }
  /** Revokes a lease, which deletes its keys. */
  | { kind: "revoke"; lease: bigint }
>;

/** The result of a `KeyRequest`. */
export type KeyResult = Readonly<
  | { kind: "put" }
  | { kind: "delete"; deleted: number }
  | { kind: "range"; keys: readonly KeyState[] }
  | { kind: "txn"; succeeded: boolean; results: readonly KeyResult[] }
  | { kind: "revoke" }
>;

/** One request and its outcome. Times come from one counter, so all starts and ends are totally ordered. */
export type Operation = Readonly<{
  id: number;
  beganAt: number;
  request: KeyRequest;
  /** The past revision that a read requests, if any. */
  revisionAsked?: number | undefined;
  /** True for a serializable read, which may be stale. */
  isSerializable?: boolean | undefined;
  outcome: Readonly<
    | { kind: "done"; endedAt: number; revision: number; result: KeyResult }
    /** The request had no effect and never will. */
    | { kind: "refused" }
    /** The request may have taken effect, or may still do so. */
    | { kind: "unknown" }
  >;
}>;

/** A client observed at time `at` that the store had reached a revision, in a watch event or a response header. */
export type RevisionObservation = Readonly<{ revision: number; at: number }>;

/** The clients' operations and observations, and the store's own record of its revisions. */
export type History = Readonly<{
  operations: readonly Operation[];
  /** Without gaps, from the one after `base`. */
  revisions: readonly HistoryRevision[];
  /** The revision of the empty store; 1 when absent. */
  base?: number;
  /** The revisions that clients have observed besides those in the responses to `operations`. */
  sightings?: readonly RevisionObservation[];
}>;

/** Why a history is not that of a strictly serializable store. */
export type HistoryFault = Readonly<{
  rule: HistoryRule;
  revision: number;
  operation: number | undefined;
  text: string;
}>;
export type HistoryRule =
  /** A revision is missing from the sequence. */
  | "gap"
  /** No request or lease expiry explains a revision. */
  | "unexplained"
  /** An acknowledged write is missing from the revisions, or differs from its request. */
  | "lost-write"
  /** Two requests were acknowledged as the writer of the same revision. */
  | "made-twice"
  /** A response does not match the state at its revision. */
  | "wrong-answer"
  /** A request saw an older revision than a client had observed before it began. */
  | "stale"
  /** A revision was observed before the request that wrote it began. */
  | "early";
