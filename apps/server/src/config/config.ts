import type {
  Limits,
  IntegrityOptions,
  MaintenanceOptions,
  RaftOptions,
  ReconfigOptions,
  StoreOptions,
} from "../core/contract/core-options.js";
import type { TracingOptions } from "@quorate/telemetry";
import type { MetricsExportOptions } from "@quorate/telemetry/internal";
import type { MemberUrl } from "@quorate/datadir/internal";
import type { OwnCertificate } from "../certificates/self-signed.js";
import type { LogFields } from "@quorate/common";
import type { LogSettings } from "./log-settings.js";
import type { BackupSettings, S3Settings } from "./backup-settings.js";
import type { JoinSettings } from "./join-settings.js";
import type { GateState } from "./feature-gates.js";
import type { TlsVersion } from "./tls-settings.js";
import type { TokenPlan } from "./token-plan.js";
import type { MemoryBudget } from "./memory-budget.js";

/** A socket that a member opens for clients. URLs with one address share one. */
export type ListenerPlan = Readonly<{
  address: { readonly host: string; readonly port: number; readonly sharesPort?: boolean } | { readonly path: string };
  /** URLs as they were given, for log lines. */
  urls: readonly string[];
  /** What is served there: both, or one of them when `--listen-client-http-urls` splits them. */
  accepts: "combined" | "grpcOnly" | "httpOnly";
  /** True when connections without TLS are taken, or with it. Both may be. */
  takesPlain: boolean;
  takesTls: boolean;
}>;

/** TLS of listeners. Files are read again for each handshake. */
export type TlsSettings = Readonly<{
  certFile: string;
  keyFile: string;
  trustedCaFile: string | undefined;
  requiresClientCertificate: boolean;
  /** A client's certificate must have one of these common names, or one of these names of a host. Empty: any will do. */
  allowedCommonNames: readonly string[];
  allowedHostnames: readonly string[];
  /** The addresses and names in a client's certificate, if it has any, must be those of where it comes from. */
  checksClientAddress: boolean;
  /** A list of certificates that do not count any more. */
  revocationFile: string | undefined;
  minVersion: TlsVersion | undefined;
  maxVersion: TlsVersion | undefined;
  /** OpenSSL's names with colons between. */
  ciphers: string;
  /** The files are the member's own, made at its start. */
  ownCertificate: OwnCertificate | undefined;
}>;

/**
 * TLS between members: of the peer listeners, and of the connections that this member makes. With certificates of their own members do not verify each other, and
 * the connections are secret, not authentic.
 */
export type PeerTlsSettings = TlsSettings &
  Readonly<{
    /** What this member shows when it connects: of its own, or those of its listeners. */
    clientCertFile: string;
    clientKeyFile: string;
  }>;

/** The etcd in which the founders of a cluster find each other. */
export type RegistrySettings = Readonly<{
  /** Names the cluster there, and enters the ids of its members. */
  token: string;
  endpoints: readonly string[];
  dialTimeoutMs: number;
  requestTimeoutMs: number;
  keepAlive: Readonly<{ everyMs: number; timeoutMs: number }>;
  /** Undefined: as the endpoints say, by the machine's authorities. */
  tls:
    | Readonly<{
        ca?: { readonly file: string };
        cert?: { readonly file: string };
        key?: { readonly file: string };
        insecureSkipVerify: boolean;
      }>
    | undefined;
  credentials: Readonly<{ user: string; password: string }> | undefined;
}>;

/** All settings of a member, checked. Times are milliseconds, sizes bytes. Frozen, except that `memory` follows a resize. */
export type Config = Readonly<{
  name: string;
  dataDir: string;
  /** Undefined: beside the database, in the data directory. */
  walDir: string | undefined;
  /** Allows the member to convert etcd's directory or join etcd's cluster. Whether it is migrating is on disk. */
  migrateFromEtcd: boolean;
  bootstrap: Readonly<{
    initialCluster: string;
    /** The founders are written down in the domain name system instead. */
    srv: Readonly<{ domain: string; suffix: string }> | undefined;
    /** Or in another etcd. */
    registry: RegistrySettings | undefined;
    /** A member without data joins this cluster, whatever the other settings here say. */
    join?: JoinSettings | undefined;
    token: string;
    isNewCluster: boolean;
    advertisedPeerUrls: readonly MemberUrl[];
    forcesNewCluster: boolean;
    /** Why a member without data cannot start with these settings. */
    refusal?: string | undefined;
  }> &
    ReconfigOptions;
  advertisedClientUrls: readonly string[];
  peerListeners: readonly ListenerPlan[];
  clientListeners: readonly ListenerPlan[];
  metricsListeners: readonly ListenerPlan[];
  raft: RaftOptions &
    Readonly<{
      electionMs: number;
      advancesFirstElection: boolean;
      snapshotsKept: number;
      /** A connection between members that is silent for this long is cut: by the one that was connected to, and by the one that connected. */
      readTimeoutMs: number;
      writeTimeoutMs: number;
    }>;
  store: StoreOptions &
    Readonly<{
      /** As it was given: 0 for the default, negative for no bound. */
      quotaGiven: number;
      batchIntervalMs: number;
      defragmentMegabytes: number;
      /** The system must not drop the database file from its memory. */
      staysInMemory: boolean;
    }>;
  limits: Limits & Readonly<{ concurrentStreamsMax: number; slowRequestMs: number }>;
  /** Threads that serve clients; 0: the main thread does. */
  frontThreads: number;
  /** `configuredBytes` is `--memory-limit`, if it is set. */
  memory: MemoryBudget & Readonly<{ availableBytes: number; configuredBytes?: number | undefined }>;
  /** The temporary file of the block cache. Without a directory it lies beside the database. */
  blockFile: Readonly<{ directory: string | undefined; bytesMax: number }>;
  keepAlive: Readonly<{ clientMinMs: number; intervalMs: number; timeoutMs: number }>;
  tls: TlsSettings | undefined;
  peerTls: PeerTlsSettings | undefined;
  http: Readonly<{
    isGatewayOn: boolean;
    /** `["*"]` for all. */
    corsOrigins: readonly string[];
    /** `["*"]` for all. */
    hostWhitelist: readonly string[];
    isPprofOn: boolean;
    /** The web console: served, served without what changes anything, or not served. */
    console: "on" | "read-only" | "off";
    /** With the pages that etcd has at log level debug. */
    isDebug: boolean;
  }>;
  auth: Readonly<{
    tokens: TokenPlan;
    bcryptCost: number;
    /** A client without a token is the user whom its verified certificate names. */
    takesCertificateNames: boolean;
  }>;
  log: LogSettings;
  metrics: Readonly<{
    isExtensive: boolean;
    /** Prefixes of keys with metrics of their own. */
    prefixes: readonly string[];
    /** Where metrics are sent to; undefined: they are only read. */
    export: Omit<MetricsExportOptions, "metrics" | "wallMs"> | undefined;
  }>;
  tracing: (TracingOptions & Readonly<{ isVerbose: boolean }>) | undefined;
  maintenance: MaintenanceOptions;
  integrity: IntegrityOptions;
  backup: BackupSettings | undefined;
  s3: S3Settings;
  /** Compare the data with that of the other members before clients are served. */
  checksDataAtStart: boolean;
  gates: readonly GateState[];
  /** The settings as the log line about the start shows them. */
  shown: LogFields;
}>;
