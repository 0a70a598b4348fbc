import type {
  Limits,
  IntegrityOptions,
  MaintenanceOptions,
  RaftOptions,
  ReconfigOptions,
  StoreOptions,
} from "@quorate/core/contract";
import type { BackupSettings, S3Settings } from "@quorate/features/backup";
import type { TracingOptions } from "@quorate/telemetry";
import type { MetricsExportOptions } from "@quorate/telemetry/internal";
import type { MemberUrl } from "@quorate/datadir/internal";
import type { SelfSignedCertificate } from "../certificates/self-signed.js";
import type { LogFields } from "@quorate/common";
import type { AuditSettings, LogSettings } from "./log-settings.js";
import type { JoinSettings } from "./join-settings.js";
import type { LocalSettings } from "./cluster-settings.js";
import type { GateState } from "./feature-gates.js";
import type { TlsVersion } from "./tls-settings.js";
import type { TokenConfig } from "./token-config.js";
import type { MemoryBudget } from "./memory-budget.js";

/** A socket on which a member listens. URLs with the same address share one. */
export type ListenerPlan = Readonly<{
  address: { readonly host: string; readonly port: number; readonly sharesPort?: boolean } | { readonly path: string };
  /** URLs as they were given, for log lines. */
  urls: readonly string[];
  /** The protocols that it serves. gRPC and HTTP are separated only by `--listen-client-http-urls`. */
  accepts: "combined" | "grpcOnly" | "httpOnly";
  /** Whether it accepts connections without TLS, and with TLS. Both can be true. */
  acceptsPlain: boolean;
  acceptsTls: boolean;
}>;

/** TLS of listeners. Files are read again for each handshake. */
export type TlsSettings = Readonly<{
  certFile: string;
  keyFile: string;
  trustedCaFile: string | undefined;
  requiresClientCertificate: boolean;
  /** A client's certificate must have one of these common names, or one of these host names. Empty allows any. */
  allowedCommonNames: readonly string[];
  allowedHostnames: readonly string[];
  /** If a client's certificate lists addresses or host names, one of them must match the client's address. */
  checksClientAddress: boolean;
  /** The path of a certificate revocation list. */
  revocationFile: string | undefined;
  minVersion: TlsVersion | undefined;
  maxVersion: TlsVersion | undefined;
  /** OpenSSL's names, separated by colons. */
  ciphers: string;
  /** Set if the member generates the files at its start, as with `--auto-tls`. */
  selfSigned: SelfSignedCertificate | undefined;
}>;

/**
 * TLS between members, for the peer listeners and for outgoing connections. With generated certificates, members do not
 * verify each other, so connections are encrypted but not authenticated.
 */
export type PeerTlsSettings = TlsSettings &
  Readonly<{
    /** The certificate for outgoing connections. It defaults to that of the listeners. */
    clientCertFile: string;
    clientKeyFile: string;
  }>;

/** The v3 discovery service: an etcd cluster through which the initial members find each other. */
export type RegistrySettings = Readonly<{
  /** Identifies the cluster there, and is an input of its member IDs. */
  token: string;
  endpoints: readonly string[];
  dialTimeoutMs: number;
  requestTimeoutMs: number;
  keepAlive: Readonly<{ everyMs: number; timeoutMs: number }>;
  /** Undefined: the endpoints' schemes decide, and the system's CAs are trusted. */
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
  /**
   * Allows the member to convert etcd's directory or join etcd's cluster. The data directory records whether such a
   * migration is in progress.
   */
  migrateFromEtcd: boolean;
  bootstrap: Readonly<{
    initialCluster: string;
    /** Discovers the initial members from DNS SRV records instead. */
    srv: Readonly<{ domain: string; suffix: string }> | undefined;
    /** Discovers the initial members through a discovery service instead. */
    registry: RegistrySettings | undefined;
    /** A member without data joins this cluster, whatever the other settings here say. */
    join?: JoinSettings | undefined;
    token: string;
    isNewCluster: boolean;
    advertisedPeerUrls: readonly MemberUrl[];
    forcesNewCluster: boolean;
    /** Why a member without data cannot start with these settings. */
    bootstrapError?: string | undefined;
  }> &
    ReconfigOptions;
  advertisedClientUrls: readonly string[];
  peerListeners: readonly ListenerPlan[];
  clientListeners: readonly ListenerPlan[];
  metricsListeners: readonly ListenerPlan[];
  raft: RaftOptions &
    Readonly<{
      electionMs: number;
      /** `--initial-election-tick-advance`. */
      advancesFirstElection: boolean;
      snapshotsKept: number;
      /** The timeouts for a silent peer connection: on the accepting side, and on the dialing side. */
      readTimeoutMs: number;
      writeTimeoutMs: number;
    }>;
  store: StoreOptions &
    Readonly<{
      /** The value of the flag: 0 for the default, and negative for no quota. */
      configuredQuotaBytes: number;
      batchIntervalMs: number;
      /** The start defragments the database if that frees at least this much; 0 disables it. */
      defragmentMegabytes: number;
      /** `--memory-mlock`: the database file is locked in RAM. */
      isMemoryLocked: boolean;
    }>;
  limits: Limits & Readonly<{ concurrentStreamsMax: number; slowRequestMs: number }>;
  /** Threads that serve clients; 0: the main thread does. */
  apiThreads: number;
  /** `configuredBytes` is `--memory-limit`, if it is set. */
  memory: MemoryBudget & Readonly<{ availableBytes: number; configuredBytes?: number | undefined }>;
  /** The temporary file that extends the store's cache of ranges. Without a directory it lies beside the database. */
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
    /** Whether the web console is served, and whether it offers actions that change anything. */
    console: "on" | "read-only" | "off";
  }>;
  auth: Readonly<{
    tokens: TokenConfig;
    bcryptCost: number;
    /** A client without a token is authenticated by the common name of its verified certificate. */
    authenticatesByCertificate: boolean;
  }>;
  log: LogSettings;
  /** Undefined without `--audit-log`. */
  audit: AuditSettings | undefined;
  metrics: Readonly<{
    isExtensive: boolean;
    /** Prefixes of keys with metrics of their own. */
    prefixes: readonly string[];
    /** The collector to which metrics are pushed. Undefined: they are only scraped. */
    export: Omit<MetricsExportOptions, "metrics" | "wallMs"> | undefined;
  }>;
  tracing: (TracingOptions & Readonly<{ isVerbose: boolean }>) | undefined;
  maintenance: MaintenanceOptions;
  /** The periodic checks for corruption, and its automatic repair. */
  integrity: IntegrityOptions;
  backup: BackupSettings | undefined;
  s3: S3Settings;
  /** Compare the data with that of the other members before clients are served. */
  checksDataAtStart: boolean;
  /** The state of each feature gate. */
  gates: readonly GateState[];
  /** The flags that cluster settings can override. */
  localSettings: LocalSettings;
  /** The settings as the log line about the start shows them. */
  startLogFields: LogFields;
}>;
