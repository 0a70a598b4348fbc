// The steps of systemd.ts, which starts this in new namespaces. Usage: run-unit.ts WORK [KUBE_BENCH_DIRECTORY]
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Background, check, eventually, finishChecks } from "@quorate/tests-harness";
import { executable, root, run } from "../binary/processes.ts";
import { isolate } from "../sandbox/isolate.ts";
import { checkBenchmark } from "./kube-bench.ts";

const units = "/run/units";
const log = "/run/member.log";

/** Starts a systemd that knows only the units in `units`. @returns a function that runs a command in its namespaces. */
async function boot(): Promise<(...words: string[]) => Promise<string>> {
  for (const target of ["idle", "sysinit", "basic", "shutdown"]) {
    writeFileSync(`${units}/${target}.target`, "[Unit]\nDefaultDependencies=no\n");
  }
  const script = `mount --bind -o ro /proc/sys /proc/sys; mount -t tmpfs none /tmp; mount -t tmpfs -o mode=755 none /dev
    mknod -m 666 /dev/null c 1 3; mknod -m 666 /dev/urandom c 1 9; : >/dev/console
    exec setpriv --bounding-set=-sys_time,-sys_module,-sys_boot /lib/systemd/systemd --unit=idle.target`;
  const env = { container: "test", SYSTEMD_UNIT_PATH: units, SYSTEMD_GENERATOR_PATH: "/run/none" };
  const { pid } = new Background(["unshare", "--pid", "--fork", "--mount-proc", "sh", "-ec", script], { env });
  const enter = ["nsenter", `--mount=/proc/${pid}/ns/mnt`, `--pid=/proc/${pid}/ns/pid_for_children`];
  await eventually(() => assert.ok(existsSync("/run/systemd/private")));
  return (...words) => run([...enter, ...words]);
}

await isolate(process.argv[2] ?? "");
await run([
  "sh",
  "-ec",
  `for directory in /usr/local/bin /mnt; do mount -t tmpfs -o mode=755 none $directory; done
  install "$0" /usr/local/bin/quorate; for name in quoratectl quorateutl; do ln -s quorate /usr/local/bin/$name; done
  for user in quorate etcd; do id $user || useradd --system $user; done
  install -d -m 700 -o etcd /var/lib/etcd /mnt/wal /mnt/backup
  install -d -m 755 -o quorate /var/lib/quorate
  mkdir -p /etc/quorate`,
  executable,
]);
mkdirSync(`${units}/quorate.service.d`, { recursive: true });
copyFileSync(join(root, "contrib/systemd/quorate.service"), `${units}/quorate.service`);
// There is no journal, and a failure should be reported at once.
writeFileSync(`${units}/quorate.service.d/test.conf`, `[Service]\nStandardOutput=append:${log}\nRestart=no\n`);
const inside = await boot();
const systemctl = (...words: string[]) => inside("systemctl", ...words);
const ctl = (...words: string[]) => run(["/usr/local/bin/quoratectl", ...words]);

async function restart(dropIn: string, ...settings: string[]): Promise<void> {
  writeFileSync(`${units}/quorate.service.d/override.conf`, dropIn);
  writeFileSync("/etc/quorate/quorate.env", `${settings.join("\n")}\n`);
  writeFileSync(log, "");
  await systemctl("daemon-reload");
  await systemctl("restart", "quorate");
}

const steps = {
  "the unit starts a member, and makes an existing state directory private": async () => {
    await restart("", "ETCD_DATA_DIR=/var/lib/quorate");
    await ctl("put", "greeting", "hello");
    assert.equal(statSync("/var/lib/quorate").mode & 0o777, 0o700);
    assert.doesNotMatch(readFileSync(log, "utf8"), /check file permission/);
  },

  "the member maintains its database under the system call filter, and all its threads keep Nice=": async () => {
    await restart("[Service]\nNice=5\n", "ETCD_DATA_DIR=/var/lib/quorate");
    for (const command of ["put k v", "snapshot save /run/saved", "defrag", "scrub"]) await ctl(...command.split(" "));
    assert.match(await inside("sh", "-c", "cat /proc/$(pgrep -x etcd)/status"), /^Seccomp:\s+2$/m);
    assert.deepEqual(new Set((await inside("ps", "-L", "-C", "etcd", "-o", "ni=")).match(/\S+/g)), new Set(["5"]));
  },

  "the commands of kube-bench find the member and its settings": async () => {
    assert.match(await inside("ps", "-C", "etcd", "-o", "cmd", "--no-headers"), /^(\S*\/)*etcd/);
    const environment = await inside("sh", "-c", "cat /proc/$(ps -C etcd -o pid= | tr -d ' ')/environ");
    assert.ok(environment.split("\0").includes("ETCD_DATA_DIR=/var/lib/quorate"));
  },

  "the unit keeps the member out of other directories": async () => {
    await assert.rejects(restart("[Service]\nUser=etcd\n", "ETCD_DATA_DIR=/var/lib/etcd"));
    assert.match(readFileSync(log, "utf8"), /read-only file system/);
  },

  "the drop-in allows etcd's directory, a WAL directory, a backup and a log file": async () => {
    const guide = readFileSync(join(root, "docs/deploy.md"), "utf8");
    const dropIn = /^## Allow other directories.*?^```ini\n(.*?)^```/ms.exec(guide)?.[1] ?? "";
    await restart(
      dropIn,
      "ETCD_DATA_DIR=/var/lib/etcd",
      "ETCD_WAL_DIR=/mnt/wal/quorate",
      "ETCD_BACKUP_URL=file:///mnt/backup/quorate",
      "ETCD_LOG_OUTPUTS=/var/log/quorate/member.log",
    );
    await ctl("put", "greeting", "hello");
    await eventually(() => ctl("backup", "now"));
    for (const directory of ["/var/lib/etcd", "/mnt/wal/quorate", "/mnt/backup/quorate", "/var/log/quorate"]) {
      assert.notDeepEqual(readdirSync(directory), [], directory);
    }
  },

  "the timer's service verifies an encrypted backup with the member's settings, and the member learns of it":
    async () => {
      const name = "quorate-backup-verify";
      for (const file of [`${name}.service`, `${name}.timer`])
        copyFileSync(join(root, "contrib/systemd", file), join(units, file));
      await run(["install", "-d", "-o", "quorate", "/mnt/an archive"]);
      writeFileSync("/etc/quorate/the key", randomBytes(32).toString("hex"));
      await restart(
        '[Service]\nReadWritePaths="/mnt/an archive"\n',
        "ETCD_DATA_DIR=/var/lib/quorate",
        "ETCD_BACKUP_URL=file:///mnt/an archive",
        "ETCD_BACKUP_KEY_FILE=/etc/quorate/the key",
        "ETCD_BACKUP_S3_SSE=none",
      );
      await eventually(() => ctl("backup", "now"));
      await systemctl("start", `${name}.timer`, `${name}.service`);
      await eventually(async () => {
        const metrics = await (await fetch("http://127.0.0.1:2379/metrics?quorate")).text();
        assert.match(metrics, /^quorate_backup_verified_timestamp_seconds [1-9]/m);
      });
      await systemctl("stop", "quorate");
      await run(["sh", "-c", 'truncate -s -1 "/mnt/an archive"/v1/base/*/*']);
      await assert.rejects(systemctl("start", `${name}.service`));
    },
};

const kubeBench = process.argv[3];
const benchmark = kubeBench && {
  "kube-bench passes section 2 of the CIS benchmark with the guide's TLS settings, and not without": () =>
    checkBenchmark(kubeBench, { inside, restart }),
};

for (const [name, step] of Object.entries({ ...steps, ...benchmark })) {
  if (await check(name, step)) continue;
  const status = await systemctl("show", "quorate", "--property=Result,ExecMainStatus").catch(String);
  console.log(readFileSync(log, "utf8").slice(-4000), status);
}
await finishChecks();
