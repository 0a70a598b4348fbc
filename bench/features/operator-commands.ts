// The time of the commands that deploy and restore a cluster, each on a small and a large input:
// `pnpm bench operator-commands [--keys N] [--members N] [--certificates N]`. The flags set the large inputs.
// The ratio compares a command with `quorateutl version`, which only starts the program.
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { createClient } from "@quorate/client";
import { MemberProcess, memberBinary, until } from "@quorate/tests-harness";
import { shown } from "../table.mjs";

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "100000" },
    members: { type: "string", default: "9" },
    certificates: { type: "string", default: "100" },
  },
});
const batchKeys = 100;
const directory = mkdtempSync(join(tmpdir(), "operator-commands-"));
const rows: { command: string; input: string; seconds: string; ratio: string }[] = [];
let startMs: number | undefined;

const run = (program: "ctl" | "utl", ...words: string[]) =>
  promisify(execFile)(memberBinary() + program, words, { cwd: directory });

async function time(command: string, input: string, ...words: string[]): Promise<void> {
  const began = performance.now();
  await run("utl", ...command.split(" "), ...words);
  const ms = performance.now() - began;
  startMs ??= ms;
  rows.push({ command, input, seconds: shown(ms / 1000), ratio: shown(ms / startMs) });
}

/** Writes the archive and the snapshot `KEYS.db` of a store with values of 1 KiB. @returns the archive's URL. */
async function backUp(keys: number): Promise<string> {
  const url = `file://${directory}/archive-${keys}`;
  await using member = await MemberProcess.prepare({ flags: [`--backup-url=${url}`] });
  member.start();
  await member.waitForPort(member.clientPort);
  await using client = createClient({ endpoints: member.clientUrl, timeoutMs: 60_000, retryWrites: "always" });
  await until("the member to serve", () => client.text.put("key/0", ""));
  for (let first = 0; first < keys; first += batchKeys) {
    await Promise.all(
      Array.from({ length: batchKeys }, (_, at) =>
        client.text.put(`key/${first + at}`, randomBytes(768).toString("base64")),
      ),
    );
  }
  const flags = [`--endpoints=${member.clientUrl}`, "--command-timeout=5m"];
  await until("a base", () => run("ctl", ...flags, "backup", "now"));
  await run("ctl", ...flags, "snapshot", "save", `${keys}.db`);
  return url;
}

try {
  await run("utl", "version");
  await time("version", "");
  const data = join(directory, "data");
  const clear = (): void => rmSync(data, { recursive: true, force: true });
  for (const count of new Set([3, Number(values.members)])) {
    const members = Array.from({ length: count }, (_, at) => `m${at + 1}=127.0.0.${at + 11}`);
    const paths = [`--config-dir=${directory}/${count}/{name}`, `--data-dir=${data}`];
    await time("deploy", `${count} members`, String(count), ...members, ...paths);
    await time("bootstrap", `${count} members`, `--environment-file=${count}/m1/quorate.env`);
    clear();
  }
  for (const count of new Set([1, Number(values.certificates)])) {
    const names = Array.from({ length: count }, (_, at) => `user-${count}-${at}`);
    await time("certificate", `${count} users`, ...names, "--ca-cert=3/admin/ca.crt", "--ca-key=3/admin/ca.key");
  }
  const file = "3/m1/quorate.env";
  for (const keys of new Set([batchKeys, Number(values.keys)])) {
    appendFileSync(join(directory, file), `ETCD_BACKUP_URL=${await backUp(keys)}\n`);
    await time("backup restore", `${keys} keys`, `--environment-file=${file}`);
    clear();
    await time("snapshot restore", `${keys} keys`, `${keys}.db`, `--environment-file=${file}`);
    clear();
  }
  console.table(rows);
} finally {
  rmSync(directory, { recursive: true, force: true });
}
