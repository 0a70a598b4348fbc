// Carries a store from Debian's etcd to Quorate and back, by snapshot and by import, and compares
// it at each stop.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { check, isInstalled, MemberProcess, report, skip } from "@quorate/tests-harness";
import { programPaths } from "../ctl/ctl-replay.js";
import { Asked } from "./ask.js";
import { fillStore, passwordOf } from "./fill-store.js";
import { incidents } from "./incidents.js";
import { differences, readStore, type StoreFacts } from "./read-store.js";

const etcd = process.env.ETCD_BINARY ?? "/usr/bin/etcd";
const etcdctl = process.env.ETCDCTL_BINARY ?? "/usr/bin/etcdctl";
const quorateutl = programPaths().get("etcdutl") ?? "";

/** What a program says of users: the same text wherever they are. */
const userCommands = [
  ["user", "list"],
  ["role", "list"],
  ["role", "get", "reader"],
  ["user", "get", "alice"],
];

type Stop = Readonly<{ facts: StoreFacts; users: string }>;

class Exchange {
  readonly #directory = mkdtempSync(`${tmpdir()}/quorate-exchange-`);

  async run(): Promise<void> {
    const first = await MemberProcess.prepare({ binary: etcd });
    try {
      const wanted = await this.#stop("etcd", first, async (member) => fillStore(member));
      first.start();
      await first.waitForPort(first.clientPort);
      this.#save(first, "first.db");
      // Killed, so that the log has something that the database has not.
      await first.stop("SIGKILL");

      this.#restore(quorateutl, "first.db", "restored");
      const restored = await this.#atQuorate("restored", wanted, "by snapshot to Quorate");
      this.#import(`${first.directory}/data`, "imported");
      const imported = await this.#atQuorate("imported", wanted, "by import to Quorate");

      this.#restore(etcdctl, restored, "back-1");
      this.#restore(etcdctl, imported, "back-2");
      await this.#atEtcd("back-1", wanted, "back to etcd after the snapshot", "again");
      await this.#atEtcd("back-2", wanted, "back to etcd after the import");
      // etcd 3.4 keeps members of the cluster before the restore in its database.
      await this.#atQuorate("again", wanted, "by import to Quorate once more");
      for (const [title, incident] of Object.entries(incidents({ etcd, etcdctl, quorateutl }))) {
        await check(title, incident);
      }
    } finally {
      await first.dispose();
      rmSync(this.#directory, { recursive: true, force: true });
    }
  }

  /** @returns the snapshot that was taken there. */
  async #atQuorate(name: string, wanted: Stop, title: string): Promise<string> {
    await using member = await MemberProcess.prepare({ flags: [`--data-dir=${this.#directory}/${name}`] });
    const found = await this.#stop(title, member, async () => this.#save(member, `${name}.db`));
    this.#judge(title, wanted, found);
    await this.#judgeLogin(title, member);
    return `${name}.db`;
  }

  async #atEtcd(name: string, wanted: Stop, title: string, importTo?: string): Promise<void> {
    await using member = await MemberProcess.prepare({
      binary: etcd,
      flags: [`--data-dir=${this.#directory}/${name}`],
    });
    this.#judge(title, wanted, await this.#stop(title, member, async () => {}));
    if (importTo !== undefined) this.#import(`${this.#directory}/${name}`, importTo);
    await this.#judgeLogin(title, member);
  }

  /** With authentication on, the passwords and the rights of the first store count. */
  async #judgeLogin(title: string, member: MemberProcess): Promise<void> {
    member.start();
    await member.waitForPort(member.clientPort);
    const asAlice = (password: string, ...words: readonly string[]): string => {
      try {
        return this.#ctl(member, `--user=alice:${password}`, ...words);
      } catch (error) {
        return String((error as { stderr?: string }).stderr);
      }
    };
    this.#ctl(member, "auth", "enable");
    const key = "key/0000001";
    const responses = [
      asAlice(passwordOf("alice"), "get", key, "--print-value-only"),
      asAlice(passwordOf("alice"), "put", key, "x"),
      asAlice("wrong", "get", key),
    ];
    const wanted = [/^(value|change) \d+\n$/, /permission denied/, /invalid user ID or password/];
    const isRight = wanted.every((text, i) => text.test(responses[i] ?? ""));
    report(`${title}: logging in`, ...(isRight ? [] : responses));
    await member.stop();
  }

  /** Starts a member, does something there, reads its store, and stops it. */
  async #stop(title: string, member: MemberProcess, work: (asked: Asked) => Promise<void>): Promise<Stop> {
    const startMs = performance.now();
    member.start();
    await member.waitForPort(member.clientPort);
    const asked = new Asked(member);
    try {
      await work(asked);
      const facts = await readStore(asked);
      const users = userCommands.map((words) => this.#ctl(member, ...words)).join("");
      const seconds = Math.round((performance.now() - startMs) / 1000);
      console.log(`  ${title}: ${facts.keys} keys, ${facts.hashes.size} revisions compared, ${seconds} s`);
      return { facts, users };
    } catch (error) {
      throw new Error(`${title}: ${String(error)}\n${member.log.slice(-3000)}`, { cause: error });
    } finally {
      asked.close();
      await member.stop();
    }
  }

  #judge(title: string, wanted: Stop, found: Stop): void {
    const list = [...differences(wanted.facts, found.facts)];
    if (wanted.users !== found.users) list.push(`users: wanted\n${wanted.users}\nfound\n${found.users}`);
    report(title, ...list.slice(0, 10));
  }

  #save(member: MemberProcess, file: string): void {
    this.#ctl(member, "snapshot", "save", `${this.#directory}/${file}`);
  }

  #restore(program: string, file: string, name: string): void {
    this.#run(program, [
      "snapshot",
      "restore",
      `${this.#directory}/${file}`,
      "--data-dir",
      `${this.#directory}/${name}`,
    ]);
  }

  #import(from: string, name: string): void {
    this.#run(quorateutl, ["import", from, "--data-dir", `${this.#directory}/${name}`]);
  }

  #ctl(member: MemberProcess, ...words: readonly string[]): string {
    return this.#run(etcdctl, [`--endpoints=127.0.0.1:${member.clientPort}`, ...words]);
  }

  #run(program: string, words: readonly string[]): string {
    return execFileSync(program, words, { encoding: "utf8", stdio: "pipe", env: { ...process.env, ETCDCTL_API: "3" } });
  }
}

if (isInstalled(etcd) && isInstalled(etcdctl)) await new Exchange().run();
else skip("etcd or etcdctl");
