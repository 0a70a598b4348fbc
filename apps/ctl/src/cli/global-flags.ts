import type { FlagTable, FlagValues } from "./flag-table.js";

/** Flags that every command has. */
export const globalFlags = {
  "auth-jwt-token": {
    kind: "string",
    help: "token to authenticate with, instead of --user and --password",
  },
  cacert: { kind: "string", help: "CA bundle for verifying member certificates" },
  cert: { kind: "string", help: "TLS client certificate file; requires --key" },
  "command-timeout": {
    kind: "duration",
    default: 5_000,
    help: "timeout for short-running commands, including the connection",
  },
  debug: { kind: "bool", help: "print the global options on standard error, as variables" },
  "dial-timeout": { kind: "duration", default: 2_000, help: "timeout for one connection attempt" },
  "discovery-srv": { kind: "string", short: "d", help: "domain to query for SRV records of the endpoints" },
  "discovery-srv-name": { kind: "string", help: "suffix of the service name in SRV records" },
  endpoints: {
    kind: "strings",
    default: ["127.0.0.1:2379"],
    help: "member endpoints: host:port, http(s)://host:port, unix://path",
  },
  hex: { kind: "bool", help: "print bytes and ids in hexadecimal" },
  "insecure-discovery": { kind: "bool", default: true, help: "accept SRV records of members without TLS" },
  "insecure-skip-tls-verify": { kind: "bool", help: "skip verification of member certificates (for testing only)" },
  "insecure-transport": { kind: "bool", default: true, help: "disable TLS for endpoints without a scheme" },
  "keepalive-time": { kind: "duration", default: 2_000, help: "idle time before a keepalive ping is sent" },
  "keepalive-timeout": { kind: "duration", default: 6_000, help: "time to wait for the response to a keepalive ping" },
  key: { kind: "string", help: "private key file for --cert" },
  "max-recv-bytes": { kind: "int", help: "maximum response size in bytes (0: 2^31-1)" },
  "max-request-bytes": { kind: "int", help: "maximum request size in bytes (0: 2 MiB)" },
  password: { kind: "string", help: "password; --user is then the name alone" },
  trace: { kind: "bool", isQuorateOnly: true, help: "print a trace of each request on standard error" },
  user: { kind: "string", help: "name[:password] for authentication; prompts if the password is omitted" },
  "write-out": {
    kind: "string",
    short: "w",
    default: "simple",
    help: "output format: fields, json, protobuf, simple, table",
  },
} as const satisfies FlagTable;

/** The flags that every command of a program has. */
export function globalsOf(program: { readonly globals?: FlagTable } | undefined): FlagTable {
  return program?.globals ?? globalFlags;
}

/** The values of the global flags. */
export type GlobalValues = FlagValues<typeof globalFlags>;
