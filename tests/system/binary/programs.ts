// The executable as each of its programs, and what it has to keep of the launchers in bin/.
import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, linkSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { Background } from "@quorate/tests-harness";
import { checkRestore } from "../check-restore.ts";
import { executable, memberAddresses, ready, root, run, temporaryDirectory, timeout, useThreads } from "./processes.ts";

const page = async (url: string): Promise<string> => (await fetch(url)).text();

function link(directory: string, name: string): string {
  symlinkSync(executable, join(directory, name));
  return join(directory, name);
}

test("the build writes a checksum and the licences", { timeout }, async () => {
  assert.equal(await run(["sha256sum", "--check", "quorate.sha256"], { cwd: dirname(executable) }), "quorate: OK\n");
  const licences = readFileSync(join(dirname(executable), "LICENSES.txt"), "utf8");
  assert.match(licences, /^Quorate: Apache-2.0\n[\s\S]*Node.js is licensed for use as follows/);
  for (const name of ["better-sqlite3", "koffi", "@node-rs/bcrypt", "pino", "diff", "preact"]) {
    assert.match(licences, new RegExp(`^(## )?${name} (- )?\\d`, "m"));
  }
});

test("the SBOM names the executable, Node, SQLite and the bundled packages", () => {
  const { metadata, components } = JSON.parse(readFileSync(`${executable}.cdx.json`, "utf8"));
  assert.equal(`${metadata.component.hashes[0].content}  quorate\n`, readFileSync(`${executable}.sha256`, "utf8"));
  const purls: string[] = components.map(({ purl }: { purl: string }) => purl);
  for (const start of [
    `generic/node@${process.versions.node}`,
    "generic/sqlite@3.",
    "npm/%40node-rs/bcrypt@",
    "npm/pino@",
    "npm/preact@",
  ]) {
    assert.equal(purls.filter((purl) => purl.startsWith(`pkg:${start}`)).length, 1, start);
  }
});

test("a copy, a hard link and a symbolic link are the program that they are named after", { timeout }, async () => {
  using work = temporaryDirectory();
  const file = join(work.path, "file");
  copyFileSync(executable, file);
  const ways = { copy: renameSync, "hard link": linkSync, "symbolic link": symlinkSync };
  for (const name of ["quorate", "etcd", "quoratectl", "etcdctl", "quorateutl", "etcdutl"]) {
    const word = /[cu]tl$/.test(name) ? "version" : "--version";
    const expected = await run([join(root, "bin", name), word], { env: { PATH: process.env.PATH ?? "" } });
    for (const [way, make] of Object.entries(ways)) {
      make(file, join(work.path, name));
      assert.equal(await run([name, word], { env: { PATH: work.path } }), expected, `${name} as a ${way}`);
      await (way === "copy" ? run(["mv", name, file], { cwd: work.path }) : run(["rm", name], { cwd: work.path }));
    }
  }
});

test("Node interprets neither arguments nor NODE_OPTIONS", { timeout }, async () => {
  using work = temporaryDirectory();
  const env = { NODE_OPTIONS: "--require=/absent.js --no-such-option" };
  const ctl = link(work.path, "etcdctl");
  assert.match(await run([ctl, "--help"], { env }), /etcdctl/);
  assert.match(await run(["sh", "-c", '"$0" --help 2>&1', executable], { env }), /--listen-client-urls/);
  for (const word of ["--inspect", "--eval=1", "--env-file=absent", "--node-options=--version", "--v8-options"]) {
    await assert.rejects(run([executable, word], { env }), { code: 2, stderr: /^flag provided but not defined/ });
    await assert.rejects(run([ctl, word], { env }), { stderr: /unknown flag/ });
  }
});

test("a member uses all of its parts after its file was replaced", { timeout }, async (t) => {
  using work = temporaryDirectory();
  const collector = createServer().on("sessionError", () => {});
  collector.on("stream", (stream: ServerHttp2Stream) => {
    stream.on("error", () => {});
    stream.resume().respond({ "content-type": "application/grpc", "grpc-status": "0" }, { endStream: true });
  });
  const exported = once(collector, "stream");
  await once(collector.listen(0, "127.0.0.1"), "listening");
  t.after(() => void collector.close());

  const etcd = join(work.path, "etcd");
  copyFileSync(executable, etcd);
  const { url, flags } = await memberAddresses();
  const tracing = [
    "--enable-distributed-tracing",
    "--distributed-tracing-sampling-rate=1000000",
    `--distributed-tracing-address=127.0.0.1:${(collector.address() as AddressInfo).port}`,
  ];
  const words = [etcd, "--discovery-password=secret", ...flags, ...tracing, "--front-threads=1", "--bcrypt-cost=4"];
  // Threads must not read NODE_OPTIONS either.
  const options = { cwd: work.path, env: { NODE_OPTIONS: "--require=/absent.js" } };
  await using member = new Background(words, options);
  await member.printed(ready);
  writeFileSync(`${etcd}.new`, "another version");
  renameSync(`${etcd}.new`, etcd);

  const etcdctl = link(work.path, "etcdctl");
  const ctl = (...rest: string[]) => run([etcdctl, `--endpoints=${url}`, ...rest], options);
  await useThreads(url);
  const index = await page(`${url}/console/`);
  assert.match(index, /<title>Quorate<\/title>/);
  assert.equal((await fetch(url + /src="([^"]+\.js)"/.exec(index)?.[1])).status, 200);
  assert.equal(await ctl("lock", "name", "echo", "held"), "held\n");
  await ctl("user", "add", "root:password");
  await ctl("user", "grant-role", "root", "root");
  await ctl("auth", "enable");
  assert.equal(await ctl("--user=root:password", "put", "a", "1"), "OK\n");

  assert.equal(readFileSync(`/proc/${member.pid}/comm`, "utf8"), "etcd\n");
  const title = readFileSync(`/proc/${member.pid}/cmdline`, "utf8").replaceAll("\0", " ").trim();
  assert.equal(title, words.join(" ").replace("secret", "***"));
  const libraries = readFileSync(`/proc/${member.pid}/maps`, "utf8").match(/\/\.quorate-\S+ \(deleted\)/g);
  assert.equal(new Set(libraries).size, 3, "each addon is loaded once, for all threads");
  assert.equal(await member.stop(), "SIGTERM");
  await exported;
  assert.deepEqual(
    member.lines.filter((line) => !line.startsWith('{"level"')),
    [],
    "Node prints no warning",
  );
});

test("keys keep their bytes, and both command lines restore a snapshot", { timeout }, async () => {
  using work = temporaryDirectory();
  const [{ url, flags }, cwd] = [await memberAddresses(), work.path];
  const options = { cwd, env: { ETCDCTL_ENDPOINTS: url } };
  const [ctl, utl] = [link(cwd, "quoratectl"), link(cwd, "quorateutl")];
  {
    await using member = new Background([executable, ...flags], { cwd });
    await member.printed(ready);
    await run(["sh", "-c", `"$0" put "$(printf 'a\\377')" "$(printf '\\200')"`, ctl], options);
    await run([ctl, "snapshot", "save", "backup.db"], options);
    // These two set V8's flags.
    await run(["sh", "-c", '"$0" dump a | "$0" load - --prefix=a --dest-prefix=b', ctl], options);
    assert.equal(
      await run(["sh", "-c", '"$0" dump b 2>/dev/null', ctl], options),
      '{"key_base64":"Yv8=","value_base64":"gA=="}\n',
    );
  }
  assert.equal(JSON.parse(await run([utl, "snapshot", "status", "backup.db", "-w", "json"], { cwd })).revision, 2);
  for (const [index, program] of [ctl, utl].entries()) {
    const data = `--data-dir=restored-${index}`;
    await run([program, "snapshot", "restore", "backup.db", data, ...flags.slice(3)], { cwd });
    await using member = new Background([executable, data, ...flags], { cwd });
    await member.printed(ready);
    const [{ key, value }] = JSON.parse(await run([ctl, "get", "a", "--prefix", "-w", "json"], options)).kvs;
    assert.deepEqual([atob(key), atob(value)], ["a\xff", "\x80"]);
  }
});

test("quorateutl issues certificates", { timeout }, async () => {
  using work = temporaryDirectory();
  const [utl, cwd] = [link(work.path, "quorateutl"), work.path];
  await run([utl, "deploy", ".", "m1"], { cwd });
  const renewed = await run([utl, "certificate", "--renew", "../m1/member"], { cwd: join(cwd, "admin") });
  assert.match(renewed, /for CN=member, m1, valid until/);
});

test("signals and the heap are as with the launchers", { timeout }, async (t) => {
  using work = temporaryDirectory();
  const [{ url, flags }, cwd] = [await memberAddresses(), work.path];
  const ctl = [link(cwd, "etcdctl"), `--endpoints=${url}`];
  // It is the sum of the generations' limits.
  const heapLimit = async () => /^go_gc_gomemlimit_bytes (.+)$/m.exec(await page(`${url}/metrics`))?.[1];

  let expectedLimit: string | undefined;
  {
    const env = { PATH: process.env.PATH ?? "" };
    await using installed = new Background([join(root, "bin/quorate"), ...flags], { cwd, env });
    await installed.printed(ready);
    expectedLimit = await heapLimit();
  }

  await t.test("under nohup SIGHUP is ignored, and SIGUSR1 opens no debugger", async () => {
    await using member = new Background(["nohup", executable, ...flags], { cwd });
    await member.printed(ready);
    assert.equal(await heapLimit(), expectedLimit ?? "a number");
    await run([...ctl, "put", "a", "before"]);
    await using watch = new Background(["nohup", ...ctl, "watch", "a", "--rev=1"]);
    await watch.printed("before");
    for (const one of [member, watch]) {
      one.signal("SIGHUP");
      one.signal("SIGUSR1");
    }
    await run([...ctl, "put", "a", "after"]);
    await watch.printed("after");
    assert.doesNotMatch([...member.lines, ...watch.lines].join("\n"), /debugger|inspector|received signal/i);
  });

  // Elsewhere the executable goes by whether its output is a terminal.
  await t.test("otherwise SIGHUP ends both", { skip: process.arch !== "x64" && "needs x64" }, async () => {
    await using member = new Background([executable, ...flags], { cwd });
    await member.printed(ready);
    await using watch = new Background([...ctl, "watch", "a", "--rev=1"]);
    await watch.printed("after");
    for (const one of [watch, member]) {
      one.signal("SIGHUP");
      assert.equal(await one.ended, "SIGHUP");
    }
  });
});

test("a member and the command line verify each other's certificates", { timeout }, async () => {
  using work = temporaryDirectory();
  const { url, flags } = await memberAddresses();
  const secure = (text: string): string => text.replace(url, url.replace("http:", "https:"));
  const fixture = (name: string): string => join(root, "apps/ctl/test/fixtures", name);
  const own = [`--cert-file=${fixture("server.crt")}`, `--key-file=${fixture("server.key")}`];
  const words = [...flags.map(secure), ...own, `--trusted-ca-file=${fixture("ca.crt")}`, "--client-cert-auth"];
  await using member = new Background([executable, ...words], { cwd: work.path });
  await member.printed(ready);
  const tls = [`--cacert=${fixture("ca.crt")}`, `--cert=${fixture("client.crt")}`, `--key=${fixture("client.key")}`];
  assert.equal(await run([link(work.path, "etcdctl"), `--endpoints=${secure(url)}`, ...tls, "put", "a", "1"]), "OK\n");
});

test("the gRPC proxy serves", { timeout }, async () => {
  using work = temporaryDirectory();
  const { url, flags } = await memberAddresses();
  await using member = new Background([executable, ...flags], { cwd: work.path });
  await member.printed(ready);
  const { host } = new URL((await memberAddresses()).url);
  const words = ["grpc-proxy", "start", `--endpoints=${url}`, `--listen-addr=${host}`];
  await using proxy = new Background([executable, ...words], { cwd: work.path });
  await proxy.printed(ready);
  assert.equal(await run([link(work.path, "etcdctl"), `--endpoints=${host}`, "put", "a", "1"]), "OK\n");
});

test("restores a backup archive and reaches S3", { timeout }, async () => {
  using work = temporaryDirectory();
  await checkRestore(link(work.path, "quorateutl"), { cwd: work.path, env: {} });
});
