import type { FlagTable } from "./flag-table.js";

const bool = (help: string) => ({ kind: "bool", default: false, help }) as const;
const string = (help: string, value = "") => ({ kind: "string", default: value, help }) as const;
const int = (help: string, value = 0) => ({ kind: "int", default: value, help }) as const;
const uint = (help: string, value: number) => ({ kind: "uint", default: value, help }) as const;
const uint32 = (help: string, value: number) => ({ kind: "uint32", default: value, help }) as const;
const duration = (help: string, value = 0) => ({ kind: "duration", default: value, help }) as const;
const strings = (help: string, value: readonly string[] = []) => ({ kind: "strings", default: value, help }) as const;

/** The flags that the gateway and the gRPC proxy share. */
const commonFlags = {
  endpoints: strings("comma-separated member endpoints", ["127.0.0.1:2379"]),
  "discovery-srv": string("domain to query for SRV records of the members"),
  "discovery-srv-name": string("suffix of the service name in SRV records"),
  "insecure-discovery": bool("also accept SRV records of members without TLS"),
  "listen-addr": string("address to listen on", "127.0.0.1:23790"),
} as const;

/** The flags of `gateway start`, which runs a TCP proxy. */
export const gatewayFlags = {
  ...commonFlags,
  "trusted-ca-file": string("CA bundle for verifying the certificates of discovered members"),
  cert: string("client certificate for health probes, if the members require one"),
  key: string("private key of --cert"),
  "retry-delay": duration("delay before an endpoint that rejects health probes is checked again", 60_000),
} as const satisfies FlagTable;

/** The flags of `grpc-proxy start`. */
export const grpcProxyFlags = {
  ...commonFlags,
  "endpoints-auto-sync-interval": duration("interval for refreshing the endpoints from the member list; 0 disables it"),
  "dial-keepalive-time": duration("idle time before a keepalive ping is sent to a member; 0 means 10s"),
  "dial-keepalive-timeout": duration("time to wait for the response to a keepalive ping", 20_000),
  "permit-without-stream": bool("send keepalive pings even when no RPC is active"),
  "metrics-addr": string("URL of an additional listener for health checks and metrics"),
  "advertise-client-url": string("proxy address advertised to clients in the member list", "127.0.0.1:23790"),
  "resolver-prefix": string("key prefix under which proxies register; must be the same for all proxies"),
  "resolver-ttl": int("TTL of the proxy's registration, in seconds"),
  namespace: string("prefix added transparently to all keys of this proxy's clients"),
  "enable-pprof": bool("serve runtime profiles at /debug/pprof/"),
  "data-dir": string("directory for generated certificates", "default.proxy"),
  "max-send-bytes": int("maximum size of a request to a member, in bytes", 1_572_864),
  "max-recv-bytes": int("maximum size of a response from a member, in bytes", 2_147_483_647),
  "grpc-keepalive-min-time": duration("minimum interval between a client's keepalive pings", 5_000),
  "grpc-keepalive-interval": duration(
    "idle time before a keepalive ping is sent to a client; 0 disables pings",
    7_200_000,
  ),
  "grpc-keepalive-timeout": duration("time to wait for the response to a keepalive ping", 20_000),
  cert: string("TLS client certificate presented to members"),
  key: string("private key for --cert"),
  cacert: string("CA bundle for verifying member certificates"),
  "insecure-skip-tls-verify": bool("skip verification of member certificates; for testing only"),
  "cert-file": string("TLS server certificate presented to clients"),
  "key-file": string("private key for --cert-file"),
  "trusted-ca-file": string("CA bundle for verifying client certificates"),
  "listen-cipher-suites": strings("TLS cipher suites for client connections; empty selects the defaults"),
  "auto-tls": bool("serve clients with a generated self-signed certificate"),
  "client-crl-file": string("revocation list for client certificates"),
  "self-signed-cert-validity": uint("validity of generated certificates, in years", 1),
  "tls-min-version": string("minimum TLS version for client connections", "TLS1.2"),
  "tls-max-version": string("maximum TLS version for client connections; empty selects the newest"),
  "experimental-serializable-ordering": bool(
    "ensure that serializable reads never return an older revision than an earlier response",
  ),
  "experimental-leasing-prefix": string("not supported: key prefix of etcd's leasing cache"),
  "experimental-enable-grpc-logging": bool("log every gRPC request"),
  debug: bool("enable debug logging"),
  "max-concurrent-streams": uint32("maximum concurrent streams per client connection", 4_294_967_295),
} as const satisfies FlagTable;
