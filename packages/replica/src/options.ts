import { resolve } from "node:path";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { inspect } from "node:util";
import { type HostPort, splitHostPort, withCode } from "@quorate/common/internal";
import { type Codec, commandCodec, guardCodec } from "./codec.js";
import { adaptMachine, type Machine, type RecordMachine } from "./machine.js";
import { check, ReplicaError } from "./replica-error.js";
import { toSnapshotCodec } from "./snapshot-codec.js";
import { peerIdOf } from "./member-list.js";

export type ReplicaOptions<Command, Result, State> = Readonly<{
  /** Where this member keeps its log and snapshots. It is created if it is missing. */
  directory: string;
  /** This member's key in `members`. */
  name: string;
  /** The `host:port` of each member by name, including this one. Once the cluster exists, it only helps to find them. */
  members: Readonly<Record<string, string>>;
  machine: Machine<Command, Result, State>;
  /** Encodes commands. Default: JSON. */
  codec?: Codec<Command> | undefined;
  /** Encodes the state, or each record of a streamed snapshot. Default: JSON, exact or refused. */
  snapshotCodec?: Codec<State> | undefined;
  /** The `host:port` to listen on. Default: this member's address. */
  listen?: string | undefined;
  /** `cert`, `key` and `ca` for mutual TLS. A function is called for each connection, so certificates can be rotated. */
  tls?: SecureContextOptions | (() => SecureContextOptions) | undefined;
  /** A silent leader is replaced after one to two times this. Default 1,000. */
  electionTimeoutMs?: number | undefined;
  /** How long a request may take. Default 10,000. */
  requestTimeoutMs?: number | undefined;
  /** A snapshot is taken when the log has grown by this much, and by the size of the last snapshot. Default 8 MiB. */
  snapshotAfterBytes?: number | undefined;
  /** Requests are refused while unfinished ones hold this much. Each counts 512 bytes and its command. Default 64 MiB. */
  pendingBytesMax?: number | undefined;
}>;

export type RequestOptions = Readonly<{
  /** Ends the wait. It cannot withdraw a command that has been sent. */
  signal?: AbortSignal | undefined;
}>;

/** Checked options, with their defaults. */
export type Settings = Readonly<{
  directory: string;
  name: string;
  addresses: ReadonlyMap<string, string>;
  listen: HostPort;
  machine: RecordMachine;
  codec: Codec<unknown>;
  tls: (() => SecureContextOptions) | undefined;
  tickMs: number;
  requestTimeoutMs: number;
  snapshotAfterBytes: number;
  pendingBytesMax: number;
}>;

export const electionTicks = 10;
export const mebibyte = 1024 * 1024;

const numericOptions = {
  electionTimeoutMs: { min: 10, defaultValue: 1000 },
  requestTimeoutMs: { min: 1, defaultValue: 10_000 },
  snapshotAfterBytes: { min: 1, defaultValue: 8 * mebibyte },
  pendingBytesMax: { min: 1024, defaultValue: 64 * mebibyte },
};
const optionNames = ["directory", "name", "members", "machine", "codec", "snapshotCodec", "listen", "tls"];

/** @throws ReplicaError "replica/invalid-argument". */
export function resolveSettings(options: ReplicaOptions<unknown, unknown, unknown>): Settings {
  checkKeys("options", options, [...optionNames, ...Object.keys(numericOptions)]);
  const { directory, name, members } = options;
  check(typeof directory === "string" && directory !== "", "directory must be a path");
  checkName(name);
  const isRecord = typeof members === "object" && members !== null && !(Symbol.iterator in members);
  check(isRecord, 'members must be an object such as { a: "10.0.0.1:7000" }');
  const addresses = new Map(Object.entries(members));
  for (const [member, address] of addresses) {
    checkName(member);
    parseAddress(`members.${member}`, address);
  }
  check(addresses.has(name), `members must include this member, "${name}"`);
  check(new Set(addresses.values()).size === addresses.size, "two members have the same address");
  check(new Set([...addresses.keys()].map(peerIdOf)).size === addresses.size, "two names have the same hash");
  const number = (key: keyof typeof numericOptions): number => {
    const { min, defaultValue } = numericOptions[key];
    const value = options[key] ?? defaultValue;
    check(Number.isSafeInteger(value) && value >= min, `${key} must be an integer of at least ${min}`);
    return value;
  };
  const codec = (key: "codec" | "snapshotCodec"): Codec<unknown> | undefined => {
    const given = options[key];
    const isCodec = typeof given?.encode === "function" && typeof given.decode === "function";
    check(given === undefined || isCodec, `${key} must have the functions encode and decode`);
    return given && guardCodec(given);
  };
  return {
    directory: resolve(directory),
    name,
    addresses,
    listen: parseAddress("listen", options.listen ?? addresses.get(name)),
    machine: adaptMachine(options.machine, toSnapshotCodec(codec("snapshotCodec"))),
    codec: codec("codec") ?? commandCodec,
    tls: options.tls === undefined ? undefined : checkTls(options.tls),
    tickMs: number("electionTimeoutMs") / electionTicks,
    requestTimeoutMs: number("requestTimeoutMs"),
    snapshotAfterBytes: number("snapshotAfterBytes"),
    pendingBytesMax: number("pendingBytesMax"),
  };
}

export function signalOf(options: RequestOptions | undefined): AbortSignal | undefined {
  if (options === undefined) return undefined;
  check(!(options instanceof AbortSignal), "pass the signal as { signal }");
  checkKeys("the request's options", options, ["signal"]);
  const { signal } = options;
  check(signal === undefined || typeof signal?.aborted === "boolean", "signal must be an AbortSignal");
  return signal;
}

export function checkKeys(what: string, object: unknown, known: readonly string[]): void {
  check(typeof object === "object" && object !== null, `${what} must be an object`);
  for (const key of Object.keys(object)) {
    check(known.includes(key), `"${key}" in ${what} is not one of ${known.join(", ")}`);
  }
}

export function checkName(name: unknown): void {
  check(typeof name === "string" && name !== "", "a member's name must be a string that is not empty");
}

export function parseAddress(what: string, address: unknown): HostPort {
  const { host = "", port = "" } = (typeof address === "string" && splitHostPort(address)) || {};
  const isValid = /^[^\s/@?#]+$/.test(host) && /^[1-9]\d*$/.test(port) && Number(port) < 65_536;
  check(isValid, `${what} must have the form "host:port", but is ${inspect(address)}`);
  return { host, port: Number(port) };
}

function checkTls(tls: SecureContextOptions | (() => SecureContextOptions)): () => SecureContextOptions {
  const context = typeof tls === "function" ? tls : () => tls;
  try {
    const material = context();
    // Without `ca`, any certificate from a public authority would be admitted.
    if (!material?.cert || !material.key || !material.ca)
      throw withCode("argument/invalid", new Error("cert, key and ca are required"));
    if (![material.ca].flat().every((pem) => pem.includes("-----BEGIN")))
      throw withCode("argument/invalid", new Error("ca is not PEM data"));
    createSecureContext(material);
  } catch (cause) {
    throw new ReplicaError("replica/invalid-argument", "tls must hold the contents of PEM files", { cause });
  }
  return context;
}
