// The executable as a user without privileges, in a read-only root that has nothing but it and the C libraries.
import assert from "node:assert/strict";
import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { test } from "node:test";
import { Background } from "@quorate/tests-harness";
import {
  executable,
  memberAddresses,
  ready,
  run,
  skipWithoutRoot,
  temporaryDirectory,
  timeout,
  useThreads,
} from "./processes.ts";

const skip = skipWithoutRoot("unshare --mount mount -t tmpfs none /tmp", "mount namespaces");
const user = 54321;

const proc = "mount -t proc proc proc";
const tmp = (options: string): string => `mount -t tmpfs -o ${options} none tmp`;
const data = (options: string): string => `mount --bind ../data data && mount -o remount,bind,${options} data`;

test("in a read-only root without Node and HOME, as another user", { timeout, skip }, async (t) => {
  using work = temporaryDirectory();
  const [jail, dataDirectory] = [join(work.path, "root"), join(work.path, "data")];
  for (const name of ["proc", "tmp", "data"]) mkdirSync(join(jail, name), { recursive: true });
  const libraries = (await run(["ldd", executable])).match(/\/\S+/g) ?? [];
  const standard = dirname(libraries.find((path) => path.endsWith("/libc.so.6")) ?? "");
  // librt is one more part of glibc, for the addons.
  for (const library of [...libraries, join(standard, "librt.so.1")]) {
    // The root has no ld.so.cache, so the loader finds libraries only in its standard directory.
    const directory = join(jail, basename(library).startsWith("ld-") ? dirname(library) : standard);
    mkdirSync(directory, { recursive: true });
    copyFileSync(library, join(directory, basename(library)));
  }
  copyFileSync(executable, join(jail, "etcd"));
  for (const name of ["etcdctl", "etcdutl"]) symlinkSync("etcd", join(jail, name));
  await run(["chmod", "-R", "a+rX", jail]);

  const confined = (mounts: readonly string[], ...words: string[]): string[] => {
    const readOnly = 'mount --bind "$0" "$0" && mount -o remount,bind,ro "$0" && cd "$0"';
    const script = [readOnly, ...mounts, `exec chroot --userspec=${user}:${user} . "$@"`].join(" && ");
    return ["unshare", "--mount", "sh", "-c", script, jail, ...words];
  };
  const emptyData = (): void => {
    rmSync(dataDirectory, { recursive: true, force: true });
    mkdirSync(dataDirectory);
    chownSync(dataDirectory, user, user);
  };
  const serves = async (mounts: readonly string[], hasConfigFile = false): Promise<void> => {
    emptyData();
    const { url, flags } = await memberAddresses();
    const settings = ["--data-dir=/data/new/one", ...flags];
    writeFileSync(join(jail, "etcd.yml"), settings.map((flag) => flag.slice(2).replace("=", ": ")).join("\n"));
    chmodSync(join(jail, "etcd.yml"), 0o644);
    const words = hasConfigFile ? ["--config-file", "/etcd.yml"] : settings;
    await using member = new Background(confined(mounts, "/etcd", ...words));
    await member.printed(ready);
    await useThreads(url);
    assert.equal(await run(confined(mounts, "/etcdctl", `--endpoints=${url}`, "put", "a", "1")), "OK\n");
    assert.deepEqual(readdirSync(dataDirectory), ["new"]);
    assert.deepEqual(readdirSync(`/proc/${member.pid}/root/tmp`), []);
  };

  await t.test("a member serves when only its data directory is writable", () => serves([proc, data("rw")]));
  await t.test("also when a configuration file names it, and /tmp is noexec", () =>
    serves([proc, tmp("noexec"), data("rw")], true),
  );
  await t.test("also when /tmp is full", () => serves([proc, tmp("size=4k"), data("rw")]));
  await t.test("a member serves without /proc, from a noexec data directory", () =>
    serves([tmp("mode=1777"), data("rw,noexec")]),
  );

  await t.test("without /proc, no addon is written where another user could replace it", async () => {
    await assert.rejects(run(confined([tmp("mode=0777")], "/etcd")), {
      code: 1,
      stderr: /\/tmp: another user can replace files in \/tmp/,
    });
  });

  await t.test("when every directory is noexec, the error says so and the data is not touched", async () => {
    emptyData();
    const mounts = [proc, tmp("noexec"), data("rw,noexec")];
    const stderr = /^etcd(utl|ctl)?: cannot load .*\/tmp: execution is not allowed \(noexec\).*Set TMPDIR [^\n]*\n$/;
    await assert.rejects(run(confined(mounts, "/etcd", "--data-dir=/data")), { code: 1, stderr });
    for (const name of ["/etcdutl", "/etcdctl"]) {
      await assert.rejects(run(confined(mounts, name, "snapshot", "status", "/data/db")), { code: 1, stderr });
    }
    assert.deepEqual(readdirSync(dataDirectory), []);
  });

  await t.test("the version, the help and the client need no writable directory", async () => {
    assert.match(await run(confined([], "/etcd", "--version")), /^etcd Version: /);
    await run(confined([], "/etcd", "--help"));
    assert.match(await run(confined([], "/etcdctl", "version")), /^etcdctl version: /);
  });
});
