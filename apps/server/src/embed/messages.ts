import type { SettingOptions } from "./setting-options.js";

/** What the thread of a member is started with. */
export type ThreadData = Readonly<{
  settings: SettingOptions;
  rootPassword: string | undefined;
  /** Peer URLs that the member cannot reach. */
  unreachable: readonly string[];
}>;

/** A member's view of its cluster: the ID of the leader that it knows, and the number of voters. */
export type RaftView = Readonly<{ leader: bigint | undefined; voters: number }>;

/** Messages from the application's thread. Each one except `stop` gets one `view` in response, in order. */
export type ToThread =
  | Readonly<{ kind: "stop" }>
  | Readonly<{ kind: "view" }>
  | Readonly<{ kind: "partition"; unreachable: readonly string[] }>;

/** Messages from the member's thread. After `ended` or `restart` it runs no more code, and waits to be terminated. */
export type FromThread =
  | Readonly<{ kind: "serving"; id: bigint }>
  | Readonly<{ kind: "view"; view: RaftView | undefined }>
  /** The member needs a new thread, whose start repairs its database. */
  | Readonly<{ kind: "restart" }>
  | Readonly<{ kind: "ended"; failure: ThreadFailure | undefined }>;

export type ThreadFailure = Readonly<{ reason: string; stack?: string | undefined; isRemoved?: boolean }>;
