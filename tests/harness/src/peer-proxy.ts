import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

/** "reset": connections break and new ones are refused. "silent": nothing arrives any more, and nobody is told. */
export type Cut = "reset" | "silent";

/** A link that delivers everything, but late. */
export type Slowness = Readonly<{ delayMs?: number; bytesPerSecond?: number }>;

type Pair = { readonly source: () => string | undefined; readonly near: Socket; readonly far: Socket };

/** After the first few connections that follow a cut, each waits, so that many share one reading of the socket tables. */
const promptJoinsMax = 4;
const lookupDelayMs = 250;

/** Who runs a process: its name, or undefined when it does not run. */
export type Sources = () => ReadonlyMap<string, number>;

/**
 * A TCP proxy in front of one member's peer port. It tells the members that connect apart by their processes, so that a link can be cut between two of
 * them only.
 */
export class PeerProxy {
  readonly port: number;
  readonly #server: Server;
  readonly #targetPort: number;
  readonly #sources: Sources;
  readonly #pairs = new Set<Pair>();
  readonly #cuts = new Map<string, Cut>();
  readonly #slow = new Map<string, Slowness>();
  #joinsSinceCut = 0;

  private constructor(server: Server, ports: { own: number; target: number }, sources: Sources) {
    this.#server = server;
    this.port = ports.own;
    this.#targetPort = ports.target;
    this.#sources = sources;
    server.on("connection", (near) => this.#join(near));
  }

  static async start(ports: { own: number; target: number }, sources: Sources): Promise<PeerProxy> {
    const server = createServer({ noDelay: true, pauseOnConnect: true });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(ports.own, "127.0.0.1", resolve);
    });
    return new PeerProxy(server, ports, sources);
  }

  /** Cuts what `source` sends here and what it is answered. */
  cut(source: string, how: Cut): void {
    this.#cuts.set(source, how);
    this.#joinsSinceCut = 0;
    for (const pair of this.#pairs) if (pair.source() === source) apply(pair, how);
  }

  /** Slows down what `source` sends here and what it is answered. */
  slow(source: string, slowness: Slowness): void {
    this.#slow.set(source, slowness);
  }

  /** Lets everything through again. What was silent breaks now, as after a long outage. */
  heal(): void {
    this.#cuts.clear();
    this.#slow.clear();
    for (const pair of this.#pairs) if (pair.near.isPaused()) breakPair(pair);
  }

  async close(): Promise<void> {
    for (const pair of this.#pairs) breakPair(pair);
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #join(near: Socket): void {
    // Finding the source is costly, and etcd dials an absent member twenty times a second.
    const port = near.remotePort ?? 0;
    const acceptedMs = performance.now();
    let name: string | undefined;
    const source = (): string | undefined => {
      name ??= sourceOf(port, acceptedMs, this.#sources());
      return name;
    };
    const cutOf = (): Cut | undefined => (this.#cuts.size === 0 ? undefined : this.#cuts.get(source() ?? ""));
    const far = connect({ port: this.#targetPort, host: "127.0.0.1", noDelay: true });
    const pair: Pair = { source, near, far };
    this.#pairs.add(pair);
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      const line = new SlowLine(() => (this.#slow.size === 0 ? undefined : this.#slow.get(source() ?? "")));
      one.on("data", (chunk: Buffer) =>
        line.send(chunk.length, () => {
          if (!other.destroyed && !other.write(chunk)) one.pause();
        }),
      );
      // A pair that was silenced stays so.
      other.on("drain", () => {
        if (cutOf() === undefined) one.resume();
      });
      one.on("end", () => line.send(0, () => other.end()));
      one.on("error", () => breakPair(pair));
      one.on("close", () => {
        other.destroy();
        this.#pairs.delete(pair);
      });
    }
    const admit = (): void => {
      if (near.destroyed) return;
      const cut = cutOf();
      if (cut === undefined) near.resume();
      else apply(pair, cut);
    };
    if (this.#cuts.size === 0 || this.#joinsSinceCut++ < promptJoinsMax) admit();
    else setTimeout(admit, lookupDelayMs);
  }
}

/** One direction of a connection. It keeps the order of what it delays. */
class SlowLine {
  readonly #slowness: () => Slowness | undefined;
  #last: Promise<void> | undefined;

  constructor(slowness: () => Slowness | undefined) {
    this.#slowness = slowness;
  }

  send(bytes: number, deliver: () => void): void {
    const slowness = this.#slowness();
    if (slowness === undefined && this.#last === undefined) return deliver();
    const dueMs = performance.now() + (slowness?.delayMs ?? 0);
    const sent = (this.#last ?? Promise.resolve()).then(async () => {
      const transferMs = (1000 * bytes) / (this.#slowness()?.bytesPerSecond ?? Number.POSITIVE_INFINITY);
      const waitMs = Math.max(dueMs - performance.now(), transferMs);
      if (waitMs > 0) await sleep(waitMs, undefined, { ref: false });
      if (this.#last === sent) this.#last = undefined;
      deliver();
    });
    this.#last = sent;
  }
}

function apply(pair: Pair, how: Cut): void {
  if (how === "reset") return breakPair(pair);
  pair.near.pause();
  pair.far.pause();
}

function breakPair({ near, far }: Pair): void {
  breakSocket(near);
  breakSocket(far);
}

/**
 * Resets a connection, or closes it if it is already ending. A reset during a pending shutdown fails with EINVAL, and Node then
 * never closes the socket and spins at exit.
 */
export function breakSocket(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** Which of the processes has a connection from that local port. Linux only: elsewhere nobody does. */
function sourceOf(port: number, acceptedMs: number, sources: ReadonlyMap<string, number>): string | undefined {
  const inodes = inodesOf(port, socketTables(acceptedMs));
  if (inodes.size === 0) return undefined;
  for (const [name, pid] of sources) {
    try {
      for (const file of readdirSync(`/proc/${pid}/fd`)) {
        const inode = /^socket:\[(\d+)\]$/.exec(linkOf(`/proc/${pid}/fd/${file}`))?.[1];
        if (inode !== undefined && inodes.has(inode)) return name;
      }
    } catch {
      // The process has ended meanwhile.
    }
  }
  return undefined;
}

function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return ""; // closed meanwhile
  }
}

/**
 * The sockets, of whatever process, that are bound to a local port. The tables may have ten thousands of lines, of connections that were closed in
 * the last minute, so they are searched once and not taken apart.
 * @see proc(5), /proc/net/tcp.
 */
function inodesOf(port: number, tables: string): Set<string> {
  const address = `[0-9A-F]+:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  // Seven fields lie between the local address and the inode, which is 0 when no process has the socket any more.
  const line = new RegExp(`^ *\\d+: ${address} +(?:\\S+ +){7}([1-9]\\d*) `, "gm");
  const inodes = new Set<string>();
  for (const [, inode = ""] of tables.matchAll(line)) inodes.add(inode);
  return inodes;
}

let lastTables = { readMs: -1, text: "" };

/** The kernel's tables of TCP sockets, as they were at some time after `sinceMs`. */
function socketTables(sinceMs: number): string {
  if (lastTables.readMs <= sinceMs) {
    const readMs = performance.now();
    const paths = ["/proc/net/tcp", "/proc/net/tcp6"].filter((path) => existsSync(path));
    lastTables = { readMs, text: paths.map((path) => readFileSync(path, "utf8")).join("") };
  }
  return lastTables.text;
}
