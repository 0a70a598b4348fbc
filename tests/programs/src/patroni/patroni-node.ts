import { execFile, spawnSync } from "node:child_process";
import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { ProgramProcess } from "@quorate/tests-harness";
import type { User } from "./installation.js";
import { type NodeSettings, patroniConfiguration, superuser } from "./settings.js";

const run = promisify(execFile);
const responseWithinMs = 10_000;

/** A member of the PostgreSQL cluster, as far as it is looked at. */
export type ListedMember = {
  readonly name: string;
  readonly role: string;
  readonly state: string;
};

/** One Patroni with its PostgreSQL, which is no child of it and outlives it when it is killed. */
export class PatroniNode {
  readonly name: string;
  /** The configuration file, which `patronictl` takes as well. */
  readonly configurationFile: string;
  readonly #settings: NodeSettings;
  readonly #process: ProgramProcess;
  readonly #user: User;

  /** Writes the configuration; nothing is started yet. */
  constructor(settings: NodeSettings, patroni: readonly [string, ...string[]], user: User) {
    const { name, directory } = settings;
    this.name = name;
    this.#settings = settings;
    this.#user = user;
    mkdirSync(directory);
    if (user !== undefined) chownSync(directory, user.uid, user.gid);
    this.configurationFile = join(directory, "patroni.yml");
    writeFileSync(this.configurationFile, patroniConfiguration(settings));
    const [program, ...words] = patroni;
    this.#process = new ProgramProcess({ program, words: [...words, this.configurationFile], directory, user });
  }

  /** What Patroni and PostgreSQL have printed. */
  get log(): string {
    return this.#process.log;
  }

  /** How often this node has renewed its lock as the leader, which it does in Quorate each time that it looks after things. */
  get renewals(): number {
    return this.log.split("the leader with the lock").length - 1;
  }

  start(): void {
    this.#process.start();
  }

  /** What this Patroni knows of the PostgreSQL cluster. @throws when it does not run, or cannot reach Quorate */
  async members(): Promise<readonly ListedMember[]> {
    const url = `http://127.0.0.1:${this.#settings.restPort}/cluster`;
    const response = await fetch(url, { signal: AbortSignal.timeout(responseWithinMs) });
    const { members = [] } = (await response.json()) as { readonly members?: readonly ListedMember[] };
    return members;
  }

  /** Runs one statement. @returns the values, a row a line */
  async query(statement: string): Promise<string> {
    const { postgresPort, postgresPrograms } = this.#settings;
    const to = ["--host=127.0.0.1", `--port=${postgresPort}`, `--username=${superuser.username}`, "--dbname=postgres"];
    const plainly = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"];
    const { stdout } = await run(join(postgresPrograms, "psql"), [...to, ...plainly, `--command=${statement}`], {
      env: { ...process.env, PGPASSWORD: superuser.password, PGCONNECT_TIMEOUT: "5" },
      timeout: responseWithinMs,
    });
    return stdout.trim();
  }

  /** Whether it leads, and is done with becoming the leader. */
  async isWritable(): Promise<boolean> {
    return (await this.query("SELECT pg_is_in_recovery()")) === "f";
  }

  /** Number of the history that PostgreSQL writes: each promotion begins a new one. */
  async timeline(): Promise<string> {
    return this.query("SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)");
  }

  /** Ends both at once, as when the machine is lost. All signals are sent before it returns. */
  async kill(): Promise<void> {
    const ended = this.#process.stop("SIGKILL"); // first, or it would start PostgreSQL again
    const { directory, postgresPrograms } = this.#settings;
    const words = ["stop", "--mode=immediate", `--pgdata=${join(directory, "data")}`];
    // "Immediate" is without a checkpoint: what is not in the files yet is recovered from the log.
    spawnSync(join(postgresPrograms, "pg_ctl"), words, { ...this.#user, cwd: directory, timeout: responseWithinMs });
    await ended;
  }
}
