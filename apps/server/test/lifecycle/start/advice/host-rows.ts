// Refusals over the files, mounts, limits and ports of a host. The member's data is intact.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { checkoutLauncher } from "@quorate/tests-harness";
import { onTestFinished } from "vitest";
import { scratchDirectory } from "../../process/scratch.js";
import { type Host, under } from "../site.js";
import { issue } from "./certificate.js";
import { named } from "./follow.js";
import { type Row, row } from "./row.js";

/** Moves a file or directory aside. @returns a function that puts it back. */
export function moveAway(path: string): () => void {
  const aside = join(scratchDirectory(), "aside");
  renameSync(path, aside);
  return () => {
    rmSync(path, { recursive: true, force: true });
    renameSync(aside, path);
  };
}

/** Gives the host mounts of its own. @returns a function that runs a shell command among them. */
export async function ownMounts(host: Host): Promise<(command: string) => void> {
  const holder = spawn("unshare", ["--map-root-user", "--mount", "sh", "-c", "echo; read line"]);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, "data");
  const words = [`--target=${holder.pid}`, "--user", "--mount", "--preserve-credentials"];
  host.binary = under(`nsenter ${words.join(" ")}`);
  return (command) => void execFileSync("nsenter", [...words, "sh", "-ec", command]);
}

function portInUse(kind: "client" | "peer"): Row {
  return row(
    "address already in use",
    ["Stop the program that listens there", `--listen-${kind}-urls`],
    async ({ host, refused }) => {
      {
        await using program = createServer((socket) => socket.destroy());
        await once(program.listen(Number(new URL(host[`${kind}Url`]).port), "127.0.0.1"), "listening");
        await refused();
      }
      await host.start();
    },
  );
}

/** The address is tried without privileges, in a network namespace without DNS. */
function wrongAddress(error: string, words: string, url: string): Row {
  return row(error, [words, "choose another address"], async ({ host, refused }) => {
    const sources = join(scratchDirectory(), "nsswitch.conf");
    writeFileSync(sources, "hosts: files\n");
    const setUp = `ip link set lo up; mount --bind ${sources} /etc/nsswitch.conf; mount --bind /dev/null /etc/hosts`;
    host.binary = under(`unshare -rnm sh -ec '${setUp}; exec unshare --user "$@"' sh`);
    const flag = named(await refused(`--listen-client-urls=${url}`), /another address in (\S+)\./);
    host.binary = undefined;
    await host.start(`${flag}=${host.clientUrl}`);
  });
}

function unpermitted(error: string, words: string, pathOf: (host: Host) => string): Row {
  return row(error, words, async ({ host, refused }) => {
    host.binary = under("unshare --user"); // Root then has only the permissions of an owner.
    chmodSync(pathOf(host), 0);
    execFileSync("chmod", ["-R", "u+rwX", named(await refused(), /owner of (\S+)/)]);
    await host.start();
  });
}

/** They run one after another in one cluster. */
export const hostRows: readonly Row[] = [
  portInUse("client"),
  portInUse("peer"),
  row("listen unix", "Check that this machine can listen there", async ({ host, refused }) => {
    const directory = join(scratchDirectory(), "sockets");
    writeFileSync(directory, "");
    const flag = `--listen-client-urls=${host.clientUrl},unix://${directory}/client`;
    await refused(flag);
    rmSync(directory);
    mkdirSync(directory);
    await host.start(flag);
  }),
  row("too many open files", "Raise the limit of open files", async ({ host, refused }) => {
    // Node needs a varying number of files, so the limit drops when the member begins to read its directory.
    const preload = join(scratchDirectory(), "limit.cjs");
    writeFileSync(
      preload,
      `const fs = require("fs"), { readdirSync } = fs;
      fs.readdirSync = (path, ...rest) => {
        if (path === "${host.data}") require("child_process").execSync("prlimit --nofile=3 --pid=" + process.pid);
        return readdirSync(path, ...rest);
      };`,
    );
    host.binary = under(`env NODE_OPTIONS=--require=${preload}`, checkoutLauncher);
    await refused();
    host.binary = undefined;
    await host.start();
  }),
  row("not a directory", "or move the file there away", async ({ host, refused }) => {
    const putBack = moveAway(host.data);
    writeFileSync(host.data, "");
    rmSync(named(await refused(), /Make (\S+) a directory/));
    putBack();
    await host.start();
  }),
  row("ELOOP", "is mounted and healthy", async ({ host, refused }) => {
    const mount = moveAway(host.data);
    symlinkSync(host.data, host.data);
    await refused();
    mount();
    await host.start();
  }),
  row("EISDIR", "Move away the directory", async ({ host, refused }) => {
    const path = host.path("wal/0000000000000001-0000000000ffffff.wal");
    mkdirSync(path);
    await refused();
    moveAway(path);
    await host.start();
  }),
  row("mvcc/cannot-open", "must be a regular file", async ({ host, refused }) => {
    const putBack = moveAway(host.path("snap/db"));
    mkdirSync(host.path("snap/db"));
    await refused();
    putBack();
    await host.start();
  }),
  row("wal/lock-failed", "if no member is running there, delete it", async ({ host, refused }) => {
    host.remove("member/lock");
    mkdirSync(host.path("lock"));
    await refused();
    host.remove("member/lock");
    await host.start();
  }),
  row("database is locked", "Stop that program", async ({ host, refused }) => {
    {
      using program = new DatabaseSync(host.path("snap/db"));
      program.exec("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE");
      await refused();
    }
    await host.start();
  }),
  row("invalid datadir", "Move it away, then start", async ({ host, refused }) => {
    mkdirSync(join(host.data, "proxy"));
    moveAway(named(await refused(), /^(\S+) is left/));
    await host.start();
  }),
  row("no log for it", "or start without --wal-dir", async ({ host, refused }) => {
    await refused(`--wal-dir=${scratchDirectory()}`);
    await host.start();
  }),
  row("no log for it", "Mount the log's volume", async ({ host, refused }) => {
    const mount = moveAway(host.path("wal"));
    await refused();
    mount();
    await host.start();
  }),
  row("cert.pem", "or remove it if it is an unused authority", async ({ host, refused }) => {
    const directory = scratchDirectory();
    const weak = "req -x509 -newkey rsa:1024 -nodes -subj /CN=weak -keyout key.pem -out cert.pem";
    execFileSync("openssl", weak.split(" "), { cwd: directory, stdio: "ignore" });
    const own = await issue(scratchDirectory(), 300);
    const flags = [...own.flags, `--peer-trusted-ca-file=${directory}/cert.pem`];
    writeFileSync(named(await refused(...flags), /certificate in (\S+),/), readFileSync(own.cert));
    await host.start(...flags);
  }),
];

/** As `hostRows`, but they need user namespaces. */
export const confinedRows: readonly Row[] = [
  wrongAddress("cannot assign requested address", "Give this machine that address", "http://192.0.2.1:2379"),
  wrongAddress("permission denied", "Permit the member's user to listen there", "http://127.0.0.1:379"),
  unpermitted("permission denied", "(chown -R)", (host) => host.data),
  unpermitted("wal/io", "(chown -R)", (host) => host.path(`wal/${readdirSync(host.path("wal")).sort()[0]}`)),
  row("read-only file system", "Mount the file system of", async ({ host, refused }) => {
    const run = await ownMounts(host);
    run(`mount --bind -o ro ${host.data} ${host.data}`);
    run(`mount -o remount,bind,rw ${named(await refused(), /of (\S+) read-write/)}`);
    await host.start();
  }),
];
