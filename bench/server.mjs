import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { findFreePort, Incidents, memberBinary, ProgramProcess } from "@quorate/tests-harness";
import { farPortOf } from "./distance.mjs";
import { runLoad } from "./load/unary.mjs";

const root = join(import.meta.dirname, "..");
export const quorateBinary = memberBinary();
const fixtures = join(root, "packages/transport/test/fixtures");
const startMaxMs = 60_000;

/** What cannot be measured here, and why: said in a line, and no failure of the run. */
export class Skipped extends Error {}

/** One process. */
class Process {
  constructor(name, { binary, directory, port, peerPort, farPort = peerPort, tls, peerTls }) {
    Object.assign(this, { name, binary, directory, port, peerPort, tls, peerTls });
    this.peerScheme = peerTls ? "https" : "http";
    this.client = `${tls ? "https" : "http"}://127.0.0.1:${port}`;
    /** Where the others reach it. */
    this.peer = `${this.peerScheme}://127.0.0.1:${farPort}`;
    this.incidents = new Incidents();
    // A benchmark may overload or kill a member, and reports that itself.
    this.incidents.explain(["exit", "error"]);
  }

  spawn(initialCluster, environment, flags = []) {
    const words = [
      `--name=${this.name}`,
      `--data-dir=${this.directory}/data`,
      `--listen-client-urls=${this.client}`,
      `--advertise-client-urls=${this.client}`,
      `--listen-peer-urls=${this.peerScheme}://127.0.0.1:${this.peerPort}`,
      `--initial-advertise-peer-urls=${this.peer}`,
      `--initial-cluster=${initialCluster}`,
      "--quota-backend-bytes=16000000000",
      "--log-level=error",
      ...flags,
    ];
    if (this.tls) words.push(`--cert-file=${fixtures}/server.crt`, `--key-file=${fixtures}/server.key`);
    if (this.peerTls) {
      words.push(`--peer-cert-file=${fixtures}/server.crt`, `--peer-key-file=${fixtures}/server.key`);
      words.push(`--peer-trusted-ca-file=${fixtures}/ca.crt`, "--peer-client-cert-auth");
    }
    const { binary: program, incidents } = this;
    this.child = new ProgramProcess({ program, words, directory: process.cwd(), environment, incidents });
    this.isWantedToEnd = false;
    this.startedAt = performance.now();
    this.child.start();
    this.child.exit.then(({ code, signal }) => {
      if (!this.isWantedToEnd) console.error(`${this.name} has ended (${signal ?? code}): ${this.lastError()}`);
    });
  }

  /** The last error in its log's JSON lines, else its last line. */
  lastError() {
    const { log } = this.child;
    return [...log.matchAll(/"error":"((?:[^"\\]|\\.)*)"/g)].at(-1)?.[1] ?? log.trim().split("\n").at(-1);
  }

  get hasEnded() {
    return !this.child.isRunning;
  }

  /** Waits for the first answer to a linearizable read. @returns seconds since the process was started. */
  async answered() {
    for (;;) {
      const isUp = await runLoad({ op: "get", port: this.port, n: 1, inflight: 1, connections: 1, tls: this.tls }).then(
        (result) => result.errors === 0,
        () => false,
      );
      if (isUp) return (performance.now() - this.startedAt) / 1000;
      if (this.hasEnded || performance.now() - this.startedAt > startMaxMs) {
        throw new Error(`${this.binary} does not serve: ${this.lastError()}`);
      }
      await sleep(5);
    }
  }

  /** Resident memory in megabytes (of 10^6 bytes). `RssAnon` is the part that no other process shares and no file backs. */
  memory(kind = "VmRSS") {
    const line = new RegExp(`${kind}:\\s+(\\d+) kB`).exec(readFileSync(`/proc/${this.child.pid}/status`, "utf8"));
    // A process that is exiting has no such line. Only one that was told to end may be in that state.
    if (line === null && this.isWantedToEnd) return 0;
    return (Number(line[1]) * 1024) / 1e6;
  }

  /** Processor time so far in microseconds, by the name of the thread. */
  cpuByThread() {
    const tasks = `/proc/${this.child.pid}/task`;
    const times = {};
    for (const id of readdirSync(tasks)) {
      try {
        const name = readFileSync(`${tasks}/${id}/comm`, "utf8").trim();
        const microseconds = Number(readFileSync(`${tasks}/${id}/schedstat`, "utf8").split(" ")[0]) / 1000;
        const key = Number(id) === this.child.pid ? "main" : name;
        times[key] = (times[key] ?? 0) + microseconds;
      } catch {
        // A thread that ended while we looked takes its time with it.
      }
    }
    return times;
  }

  async stop(signal = "SIGTERM") {
    this.isWantedToEnd = true;
    await this.child.stop(signal);
  }
}

/** One member, or a cluster of several on this machine. */
export class Server {
  /**
   * @param options `members` (1), `isSpread` for members that a millisecond lies between (false), `tls` for the client port (false), `peerTls`
   *   for the peer port (false), `environment` to be added for the process.
   */
  constructor(side, binary, { members = 1, isSpread = false, tls = false, peerTls = false, environment = {} } = {}) {
    Object.assign(this, { count: members, isSpread, tls, peerTls });
    this.binary = binary;
    this.side = side;
    this.environment = environment;
    this.ways = [];
    this.directory = mkdtempSync(join(tmpdir(), "quorate-bench-"));
  }

  /** @returns the time from the start of the processes until each has answered a linearizable read, in seconds. */
  async start() {
    await this.prepare();
    for (const one of this.processes) one.spawn(this.initialCluster, this.environment);
    const times = await Promise.all(this.processes.map((one) => one.answered()));
    return Math.max(...times);
  }

  /** Chooses ports and makes directories. @returns the processes, none of which runs yet. */
  async prepare() {
    this.processes ??= await this.#prepare();
    return this.processes;
  }

  get initialCluster() {
    return this.processes.map(({ name, peer }) => `${name}=${peer}`).join(",");
  }

  async #prepare() {
    const processes = [];
    for (let i = 0; i < this.count; i++) {
      const directory = join(this.directory, `member-${i + 1}`);
      mkdirSync(directory);
      const ports = { port: await findFreePort(), peerPort: await findFreePort() };
      if (this.isSpread) {
        const way = await farPortOf(ports.peerPort);
        this.ways.push(way);
        ports.farPort = way.port;
      }
      const { binary, tls, peerTls } = this;
      processes.push(new Process(`bench${i + 1}`, { binary, directory, ...ports, tls, peerTls }));
    }
    return processes;
  }

  get port() {
    return this.processes[0].port;
  }

  get ports() {
    return this.processes.map(({ port }) => port);
  }

  get pid() {
    return this.processes[0].child.pid;
  }

  memory(kind) {
    return this.processes.reduce((sum, one) => sum + one.memory(kind), 0);
  }

  /** Processor time of all members so far in microseconds, by the name of the thread. */
  cpuByThread() {
    const sum = {};
    for (const one of this.processes) {
      for (const [name, time] of Object.entries(one.cpuByThread())) sum[name] = (sum[name] ?? 0) + time;
    }
    return sum;
  }

  async stop(signal) {
    await Promise.all(this.processes.map((one) => one.stop(signal)));
  }

  get #running() {
    return (this.processes ?? []).filter((one) => one.child !== undefined && !one.hasEnded);
  }

  /** Ends what still runs, and takes the files away. @throws if a member has reported corruption or restarted itself. */
  async destroy() {
    await Promise.all(this.#running.map((one) => one.stop("SIGKILL")));
    for (const way of this.ways) way.close();
    rmSync(this.directory, { recursive: true, force: true });
    const incidents = (this.processes ?? []).flatMap((one) => one.incidents.take());
    if (incidents.length > 0) throw new Error(incidents.join("\n"));
  }

  /** The same without waiting, for a process that ends: nobody who waits for this server gets a turn to start it again. */
  destroyNow() {
    for (const one of this.#running) one.stop("SIGKILL");
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 50 }); // they may still write
  }
}
