// Hosts on loopback that run what `quorateutl deploy` has written for them.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { Background, checkoutLauncher, findFreePort, memberBinary, until } from "@quorate/tests-harness";
import { expect, onTestFinished } from "vitest";

const PATH = process.env.PATH;
/** Members tolerate a loaded machine. */
const patience = { ETCD_HEARTBEAT_INTERVAL: "300", ETCD_ELECTION_TIMEOUT: "3000" };

export async function run(command: readonly string[], cwd: string, env: NodeJS.ProcessEnv = {}) {
  const process = new Background(command, { cwd, env: { PATH, AWS_EC2_METADATA_DISABLED: "true", ...env } });
  return { code: await process.ended, log: process.log };
}

export async function succeed(...parameters: Parameters<typeof run>): Promise<string> {
  const { code, log } = await run(...parameters);
  expect(code, log).toBe(0);
  return log;
}

export class Hosts {
  readonly directory = mkdtempSync(join(tmpdir(), "quorate-deployed-"));
  readonly #running = new Map<string, Background>();
  #flags: readonly string[] = [];

  constructor() {
    onTestFinished(async ({ task }) => {
      for (const [name, member] of this.#running) {
        await member.stop("SIGKILL");
        if (task.result?.state === "fail") console.log(`log of ${name}:\n${member.log.slice(-3000)}`);
      }
      rmSync(this.directory, { recursive: true, force: true });
    });
  }

  /** Member `mN` gets the address 127.0.0.1N. */
  async deploy(names: readonly string[], ...flags: readonly string[]): Promise<void> {
    if (this.#flags.length === 0) {
      const ports = ["client", "peer", "metrics"].map(async (kind) => `--${kind}-port=${await findFreePort()}`);
      const directories = [`--config-dir=${this.directory}/{name}`, `--data-dir=${this.dataOf("{name}")}`];
      this.#flags = [...(await Promise.all(ports)), ...directories];
    }
    const members = names.map((name) => `${name}=127.0.0.1${name.slice(1)}`);
    expect(await this.utl("deploy", ".", ...members, ...this.#flags, ...flags)).toMatchObject({ code: 0 });
  }

  readonly dataOf = (name: string): string => join(this.directory, "data", name);
  readonly fileOf = (name: string): string => join(this.directory, name, "quorate.env");
  readonly settingsOf = (name: string) => parseEnv(readFileSync(this.fileOf(name), "utf8"));
  readonly utl = (...words: readonly string[]) => run([`${checkoutLauncher}utl`, ...words], this.directory);

  /** Runs a command of `quorateutl` with a member's environment file. */
  on(name: string, ...words: readonly string[]) {
    return this.utl(...words, `--environment-file=${this.fileOf(name)}`);
  }

  async bootstrap(...names: readonly string[]): Promise<void> {
    for (const name of names) expect(await this.on(name, "bootstrap")).toMatchObject({ code: 0 });
  }

  start(name: string, program = memberBinary()): Background {
    const member = new Background([program], {
      cwd: this.directory,
      env: { PATH, ...patience, ...this.settingsOf(name) },
    });
    this.#running.set(name, member);
    return member;
  }

  async stop(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.#running.get(name)?.stop("SIGKILL");
  }

  async lose(...names: readonly string[]): Promise<void> {
    await this.stop(...names);
    for (const name of names) rmSync(this.dataOf(name), { recursive: true, force: true });
  }

  hasLog(name: string): boolean {
    return existsSync(join(this.dataOf(name), "member/wal"));
  }

  /** Runs a client in the shell that cluster.sh sets up. */
  shell(command: string, client = `${checkoutLauncher}ctl`) {
    const script = `. admin/cluster.sh; ctl() { "$CLIENT" --dial-timeout=20s --command-timeout=20s "$@"; }; ${command}`;
    return run(["bash", "-ec", script], this.directory, { CLIENT: client });
  }

  /** Repeats a command until it succeeds. @returns its output. */
  eventually(command: string, client?: string): Promise<string> {
    let last = "";
    const attempt = async () => {
      const { code, log } = await this.shell(command, client);
      last = log;
      return code === 0 && log;
    };
    return until(() => `success of ${command}: ${last}`, attempt, { everyMs: 500, withinMs: 180_000 });
  }

  /** Waits until exactly these members vote, and each of them serves the key. */
  async serve(names: readonly string[], key: string, value: string): Promise<void> {
    for (const name of names) {
      const endpoint = this.settingsOf(name).ETCD_ADVERTISE_CLIENT_URLS;
      const output = await this.eventually(`ETCDCTL_ENDPOINTS=${endpoint} ctl get ${key} --print-value-only`);
      expect(output).toBe(`${value}\n`);
    }
    const list = await this.eventually("ctl member list");
    expect(list.match(/(?<=started, )m\d(?=,.*false$)/gm)?.sort(), list).toEqual(names);
  }
}
