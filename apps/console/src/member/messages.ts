/**
 * etcd's messages as the JSON gateway writes them: 64-bit integers are strings, bytes are base64, and fields that are
 * zero, empty or false are omitted.
 */
export type Header = Readonly<{ cluster_id?: string; member_id?: string; revision?: string; raft_term?: string }>;

export type WireMember = Readonly<{
  ID: string;
  name?: string;
  peerURLs?: readonly string[];
  clientURLs?: readonly string[];
  isLearner?: boolean;
}>;

export type StatusResponse = Readonly<{
  header: Header;
  version?: string;
  dbSize?: string;
  dbSizeInUse?: string;
  dbSizeQuota?: string;
  leader?: string;
  raftIndex?: string;
  raftTerm?: string;
  raftAppliedIndex?: string;
  errors?: readonly string[];
  isLearner?: boolean;
}>;

/** etcd's `KeyValue`. */
export type WireKey = Readonly<{
  key?: string;
  value?: string;
  create_revision?: string;
  mod_revision?: string;
  version?: string;
  lease?: string;
}>;

export type RangeResponse = Readonly<{ header: Header; kvs?: readonly WireKey[]; more?: boolean; count?: string }>;
export type TxnResponse = Readonly<{
  header: Header;
  succeeded?: boolean;
  responses?: readonly Readonly<{ response_range?: RangeResponse }>[];
}>;

export type WireEvent = Readonly<{ type?: "DELETE"; kv?: WireKey; prev_kv?: WireKey }>;
export type WatchResponse = Readonly<{
  header?: Header;
  created?: boolean;
  canceled?: boolean;
  cancel_reason?: string;
  compact_revision?: string;
  events?: readonly WireEvent[];
}>;

export type WirePermission = Readonly<{ permType?: "READ" | "WRITE" | "READWRITE"; key?: string; range_end?: string }>;
