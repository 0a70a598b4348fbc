import type { FlagTable } from "./flag-table.js";

const bool = (help: string) => ({ kind: "bool", default: false, help }) as const;
const string = (help: string, value = "") => ({ kind: "string", default: value, help }) as const;
const int = (help: string, value = 0) => ({ kind: "int", default: value, help }) as const;
const uint = (help: string, value: number) => ({ kind: "uint", default: value, help }) as const;
const uint32 = (help: string, value: number) => ({ kind: "uint32", default: value, help }) as const;
const duration = (help: string, value = 0) => ({ kind: "duration", default: value, help }) as const;
const strings = (help: string, value: readonly string[] = []) => ({ kind: "strings", default: value, help }) as const;

/** How members are found, for both programs. */
const finding = {
  endpoints: strings("addresses of the members", ["127.0.0.1:2379"]),
  "discovery-srv": string("domain whose SRV records name the members"),
  "discovery-srv-name": string("suffix of the service's name in these records"),
  "insecure-discovery": bool("take members that speak without TLS from these records, too"),
  "listen-addr": string("address to listen on", "127.0.0.1:23790"),
} as const;

/** The flags of `gateway start`. */
export const gatewayFlags = {
  ...finding,
  "trusted-ca-file": string("authorities that certificates of discovered members have to come from"),
  "retry-delay": duration("pause before a member that has failed is tried again", 60_000),
} as const satisfies FlagTable;

/** The flags of `grpc-proxy start`. */
export const grpcProxyFlags = {
  ...finding,
  "endpoints-auto-sync-interval": duration("how often the members are asked for their addresses; 0: never"),
  "dial-keepalive-time": duration("silence after which a member is asked for a sign of life; 0: 10s"),
  "dial-keepalive-timeout": duration("how long it has to give one", 20_000),
  "permit-without-stream": bool("ask for signs of life while no call is open, too"),
  "metrics-addr": string("URL of a further listener for health and metrics"),
  "advertise-client-url": string("address that clients are told when they ask for the members", "127.0.0.1:23790"),
  "resolver-prefix": string("keys with this prefix name all proxies; the same for all of them"),
  "resolver-ttl": int("seconds after which a proxy that has gone is forgotten there"),
  namespace: string("prefix of all keys of this proxy's clients, which do not see it"),
  "enable-pprof": bool("profiles under /debug/pprof/"),
  "data-dir": string("directory for certificates that the proxy makes", "default.proxy"),
  "max-send-bytes": int("largest request to a member", 1_572_864),
  "max-recv-bytes": int("largest answer of a member", 2_147_483_647),
  "grpc-keepalive-min-time": duration("shortest pause between signs of life that clients ask for", 5_000),
  "grpc-keepalive-interval": duration("silence after which a client is asked for a sign of life; 0: never", 7_200_000),
  "grpc-keepalive-timeout": duration("how long it has to give one", 20_000),
  cert: string("certificate that members are shown"),
  key: string("key of that certificate"),
  cacert: string("authorities that the members' certificates have to come from"),
  "insecure-skip-tls-verify": bool("take any certificate of members; for tests only"),
  "cert-file": string("certificate that clients are shown"),
  "key-file": string("key of that certificate"),
  "trusted-ca-file": string("authorities that clients' certificates have to come from"),
  "listen-cipher-suites": strings("cipher suites for clients; none: the usual ones"),
  "auto-tls": bool("make a certificate for clients"),
  "client-crl-file": string("revoked certificates of clients"),
  "self-signed-cert-validity": uint("years that a certificate of the proxy's own making lasts", 1),
  "tls-min-version": string("lowest version of TLS for clients", "TLS1.2"),
  "tls-max-version": string("highest version of TLS for clients; empty: the newest"),
  "experimental-serializable-ordering": bool("no serializable read shows an older store than an answer before it"),
  "experimental-leasing-prefix": string("not available: reads that need no member, under keys with this prefix"),
  "experimental-enable-grpc-logging": bool("log each call"),
  debug: bool("log more"),
  "max-concurrent-streams": uint32("calls that one client can have open at a time", 4_294_967_295),
} as const satisfies FlagTable;
