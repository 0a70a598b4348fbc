// One of the two stores under comparison. Its members, proxies and files are made when a row first needs them.
import { execFile, execFileSync, spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { findFreePort, ProgramProcess } from "@quorate/tests-harness";
import type { Member } from "./member.ts";
import { versionOf } from "../machine.mjs";
import { Server } from "../server.mjs";

export type Settings = Readonly<{ keys: number; largeKeys: number; valueBytes: number; seconds: number }>;
export type Flags = Readonly<Record<string, string | number | boolean>>;
/** A member or proxy, and the number of keys behind it. */
export type Target = Readonly<{ endpoint: string; keys: number }>;
export type Store = Target & Readonly<{ server: Server; member: Member }>;

const authority = join(import.meta.dirname, "../../packages/transport/test/fixtures/ca.crt");
export const permissionCount = 1000;
/** The rows of TLS and authentication measure the cost of a request, for which a small store is enough. */
export const securedKeysMax = 10_000;

const ctlFlags = ({ endpoint }: Target): string[] => [`--endpoints=${endpoint}`, "--command-timeout=10m"];

export class Side {
  readonly side: string;
  readonly binary: string;
  readonly settings: Settings;
  readonly directory: string;
  readonly #client: string;
  readonly #made = new Map<string, Promise<unknown>>();
  readonly #servers: Server[] = [];

  /** @param options `binary` has `etcdctl` and `etcdutl` beside it, and `client` is the built Go program. */
  constructor(side: string, options: { binary: string; client: string; parent: string; settings: Settings }) {
    this.side = side;
    this.binary = options.binary;
    this.settings = options.settings;
    this.directory = join(options.parent, side);
    this.#client = options.client;
    mkdirSync(this.directory);
  }

  /** Runs a load of the Go program. @returns its operations a second. */
  async load(name: string, { endpoint, keys }: Target, flags: Flags = {}): Promise<number> {
    const { valueBytes, seconds } = this.settings;
    const all = { endpoint, keys, "value-bytes": valueBytes, seconds, ca: authority, ...flags };
    const words = Object.entries(all).map(([flag, value]) => `-${flag}=${value}`);
    return Number((await promisify(execFile)(this.#client, [...words, name])).stdout);
  }

  /** @returns the seconds that the command takes. */
  ctl(target: Target, ...words: string[]): Promise<number> {
    return timeCommand(this.tool("etcdctl"), [...ctlFlags(target), ...words]);
  }

  async ctlOutput(target: Target, ...words: string[]): Promise<Buffer> {
    const options = { encoding: "buffer", maxBuffer: Number.POSITIVE_INFINITY } as const;
    return (await promisify(execFile)(this.tool("etcdctl"), [...ctlFlags(target), ...words], options)).stdout;
  }

  /** @returns the seconds that the command takes. */
  utl(...words: string[]): Promise<number> {
    return timeCommand(this.tool("etcdutl"), words);
  }

  tool(name: string): string {
    return join(dirname(this.binary), name);
  }

  /** A member that has its ports and its directory, and does not run yet. */
  async prepareMember(options: ConstructorParameters<typeof Server>[2] = {}): Promise<Store> {
    const server = new Server(this.side, this.binary, options);
    this.#servers.push(server);
    const [member] = (await server.prepare()) as [Member];
    return { server, member, endpoint: member.client, keys: 0 };
  }

  store(keys = this.settings.keys): Promise<Store> {
    return this.#once(`store ${keys}`, () => this.#filledMember(keys));
  }

  tlsStore(): Promise<Store> {
    return this.#once("tls", () => this.#filledMember(Math.min(this.settings.keys, securedKeysMax), { tls: true }));
  }

  /** Has JWT tokens, and the users root and tenant with the password "secret". */
  authStore(): Promise<Store> {
    return this.#once("auth", async () => {
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
      const keyFile = join(this.directory, "jwt.key");
      writeFileSync(keyFile, privateKey.export({ type: "sec1", format: "pem" }));
      const environment = { ETCD_AUTH_TOKEN: `jwt,priv-key=${keyFile},sign-method=ES256,ttl=1h` };
      const store = await this.#filledMember(Math.min(this.settings.keys, securedKeysMax), { environment });
      await this.load("enable-auth", store, { permissions: permissionCount });
      return store;
    });
  }

  proxy(kind: "grpc-proxy" | "gateway"): Promise<Target> {
    return this.#once(kind, async () => {
      const [{ endpoint, keys }, port] = [await this.store(), await findFreePort()];
      const words = [kind, "start", `--endpoints=${new URL(endpoint).host}`, `--listen-addr=127.0.0.1:${port}`];
      const proxy = new ProgramProcess({ program: this.binary, words, directory: this.directory });
      proxy.start();
      await proxy.waitForPort(port);
      return { endpoint: `http://127.0.0.1:${port}`, keys };
    });
  }

  /** The path of a snapshot. etcd has only its own format, and ignores `isNative`. */
  snapshot(keys = this.settings.keys, { isNative = false } = {}): Promise<string> {
    const flags = isNative && this.side === "quorate" ? ["--format=sqlite"] : [];
    const name = `snapshot-${keys}${flags.length > 0 ? "-native" : ""}.db`;
    return this.#once(name, async () => {
      await this.ctl(await this.store(keys), "snapshot", "save", ...flags, join(this.directory, name));
      return join(this.directory, name);
    });
  }

  /** The path of a stopped member's data directory. A row that changes it must take a copy. */
  dataDirectory(keys = this.settings.keys): Promise<string> {
    return this.#once(`data ${keys}`, async () => {
      const [{ server, member }, copy] = [await this.store(keys), join(this.directory, `data-${keys}`)];
      await server.stop("SIGTERM");
      cpSync(join(member.directory, "data"), copy, { recursive: true });
      await server.start();
      return copy;
    });
  }

  /** @throws if a member has reported corruption or restarted itself. */
  async destroy(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.destroy()));
  }

  destroyNow(): void {
    for (const server of this.#servers) server.destroyNow();
  }

  async #filledMember(keys: number, options = {}): Promise<Store> {
    const store = { ...(await this.prepareMember(options)), keys };
    await store.server.start();
    if (keys > 0) await this.load("fill", store);
    return store;
  }

  #once<Made>(name: string, make: () => Promise<Made>): Promise<Made> {
    if (!this.#made.has(name)) this.#made.set(name, make());
    return this.#made.get(name) as Promise<Made>;
  }
}

/** @returns the path of the program that `--peer` names, after a check that it has etcd's tools beside it. */
export function peerWithTools(given: string, refuse: (problem: string) => never): string {
  if (versionOf(given) === "") refuse(`--peer: "${given} --version" printed no version`);
  const peer = resolve(execFileSync("sh", ["-c", 'command -v -- "$0"', given], { encoding: "utf8" }).trim());
  for (const tool of ["etcdctl", "etcdutl"]) {
    if (!existsSync(join(dirname(peer), tool))) refuse(`--peer: there is no ${tool} beside ${peer}`);
  }
  return peer;
}

export async function secondsOf(work: () => unknown): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

/** Discards the command's output. @returns its seconds. @throws with its error output if it fails. */
export function timeCommand(program: string, words: readonly string[]): Promise<number> {
  return secondsOf(async () => {
    const child = spawn(program, words, { stdio: ["ignore", "ignore", "pipe"], timeout: 900_000 });
    const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
    if (code !== 0) throw new Error(`${program} ${words.join(" ")} has failed: ${errors}`);
  });
}
