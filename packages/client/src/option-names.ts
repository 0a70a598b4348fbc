// The names of all options, for callers that no compiler has checked. `satisfies` keeps each list equal to its type.
import type { CallOptions } from "./call-options.js";
import type { ClientOptions, ClientPorts } from "./client.js";
import type { LockOptions } from "./concurrency/lock.js";
import type { StmOptions } from "./concurrency/stm.js";
import type { TlsOptions } from "./grpc/channel-options.js";
import type { DeleteOptions, PutOptions, ReadOptions } from "./kv/operation.js";
import type { PageOptions } from "./kv/pages.js";
import type { GrantOptions, HoldOptions } from "./lease/leases.js";
import type { ViewOptions } from "./live/live-view.js";
import type { RegisterOptions } from "./live/registration.js";
import type { WatchOptions } from "./watch/watch.js";

/** An object whose keys are the names of options. A value is the `typeof` to require, or "any" if its user checks it. */
export type OptionNames = Readonly<Record<string, "boolean" | "function" | "any">>;
type All<Options> = Record<keyof Options, OptionNames[string]>;
/** The options that a method has beside those of every call. */
type Own<Options> = All<Omit<Options, keyof CallOptions>>;

export const callNames = {
  signal: "any",
  timeoutMs: "any",
  endpoint: "any",
  hasLeader: "boolean",
  retryWrites: "any",
  metadata: "any",
} satisfies All<CallOptions>;

export const readNames = {
  revision: "any",
  serializable: "boolean",
  limit: "any",
  sort: "any",
  keysOnly: "boolean",
  countOnly: "boolean",
  minModRevision: "any",
  maxModRevision: "any",
  minCreateRevision: "any",
  maxCreateRevision: "any",
} satisfies Own<ReadOptions>;

export const pageNames = {
  revision: "any",
  serializable: "boolean",
  keysOnly: "boolean",
  pageSize: "any",
} satisfies Own<PageOptions>;

export const putNames = { lease: "any", keepLease: "boolean", previous: "boolean" } satisfies Own<PutOptions>;
export const deleteNames = { previous: "boolean" } satisfies Own<DeleteOptions>;

export const watchNames = {
  startRevision: "any",
  previous: "boolean",
  only: "any",
  progress: "boolean",
  giveUpAfterMs: "any",
  bufferedEventsMax: "any",
  fragment: "boolean",
  onBadValue: "function",
} satisfies Own<WatchOptions>;

export const viewNames = { pageSize: "any" } satisfies Own<ViewOptions>;
export const registerNames = { ttlSeconds: "any" } satisfies Own<RegisterOptions>;
export const grantNames = { id: "any" } satisfies Own<GrantOptions>;
export const renewalNames = { onLost: "function", onRenewed: "function" } as const;
export const holdNames = { ...grantNames, ...renewalNames, ttlSeconds: "any" } satisfies Own<HoldOptions>;
export const lockNames = { ttlSeconds: "any", lease: "any" } satisfies Own<LockOptions>;
export const transactNames = { runsMax: "any", lock: "any" } satisfies Own<StmOptions>;

export const clientNames = {
  endpoints: "any",
  namespace: "any",
  tls: "any",
  credentials: "any",
  timeoutMs: "any",
  connectTimeoutMs: "any",
  retryWrites: "any",
  attemptsMax: "any",
  retryBackoff: "any",
  hasLeader: "boolean",
  pings: "any",
} satisfies All<ClientOptions>;

export const tlsNames = {
  ca: "any",
  cert: "any",
  key: "any",
  serverName: "any",
  insecureSkipVerify: "boolean",
} satisfies All<TlsOptions>;

export const portNames = {
  tracer: "any",
  logger: "any",
  clock: "any",
  random: "function",
  transport: "function",
} satisfies All<ClientPorts>;
