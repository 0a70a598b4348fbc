import { chownSync, readdirSync } from "node:fs";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { save, validate } from "./validate-in-process.js";

it("shows each setting with its source and without secrets, and creates nothing", async () => {
  const directory = scratchDirectory();
  const first = save("ETCD_NAME=old\nETCD_DISCOVERY_PASSWORD=secret\nETCD_EXPERIMENTAL_MAX_LEARNERS=2\n");
  const second = save('ETCD_NAME="m1"\nETCD_QUOTA_BACKEND_BYTES=0\n');
  const argv = ["--environment-file", first, `--environment-file=${second}`, `--data-dir=${directory}/data`];
  const { exitCode, rows, stdout, stderr } = await validate([...argv, `--log-outputs=${directory}/log`], {
    ETCD_MAX_WALS: "x",
  });
  expect(rows).toEqual([
    ["SETTING", "VALUE", "SOURCE"],
    ["data-dir", `${directory}/data`, "flag: --data-dir"],
    ["discovery-password", "***", `${first}: ETCD_DISCOVERY_PASSWORD`],
    ["initial-cluster", "m1=http://localhost:2380", "derived"],
    ["log-outputs", `${directory}/log`, "flag: --log-outputs"],
    ["max-learners", "2", `${first}: ETCD_EXPERIMENTAL_MAX_LEARNERS`],
    ["name", "m1", `${second}: ETCD_NAME`],
    ["quota-backend-bytes", "2147483648", `${second}: ETCD_QUOTA_BACKEND_BYTES`],
    ["The configuration is valid."],
    [""],
  ]);
  expect(stdout + stderr).not.toContain("secret");
  expect([exitCode, readdirSync(directory)]).toEqual([0, []]);
  expect((await validate([...argv, "--all"])).rows).toContainEqual(["election-timeout", "1000", "default"]);
});

it("says what a configuration file overrides, and which of its keys mean nothing", async () => {
  const file = save("name: m1\nsocket-options:\n  reuse-port: true\nmax-wal: 3\n");
  const { rows, stderr } = await validate([`--config-file=${file}`, "--name=m2"], { ETCD_MAX_WALS: "1" });
  expect(rows).toContainEqual(["socket-reuse-port", "true", `${file}: socket-options.reuse-port`]);
  expect(stderr).toMatch(/ignored beside a configuration file: .*(--name.*ETCD_MAX_WALS|ETCD_MAX_WALS.*--name)/);
  expect(stderr).toContain("did-you-mean: max-wals");
});

it.each([
  ["--auto-compaction-retention=7d", "Set --auto-compaction-retention to"],
  ["--log-level=loud", "Set --log-level to"],
  ["--nmae=a", "did you mean --name?"],
  ["--election-timeout=100", "--election-timeout[100ms] should be"],
  ["--peer-cert-file=/missing --peer-key-file=/missing", "open /missing: no such file"],
  ["--initial-cluster=other=http://localhost:2380", "couldn't find local name"],
  ["--initial-cluster=default=http://localhost:1", "--initial-cluster has"],
  ["--backup-url=file:///backup --backup-key-file=/missing", "--backup-key-file /missing"],
  ["--block-file-dir=/missing", "cannot use --block-file-dir"],
  ["--log-outputs=/missing/log", "--log-outputs: cannot write to /missing"],
  ["--log-outputs=/dev/null/log", "cannot write to /dev/null: not a directory"],
  ["--listen-peer-urls=unix:///missing/socket", "unix:///missing/socket: cannot write to /missing"],
  ["--listen-peer-urls=http://127.0.0.1:2379", "which have the same port"],
  ["--log-outputs=systemd/journal", "can't find journal"],
  ["--listen-metrics-urls=http://0.0.0.0:2380", "which have the same port"],
  ["--listen-peer-urls=http://192.0.2.1:2380", "192.0.2.1 is not an address of this host"],
  [
    "--join=http://localhost:1 --join-user=root --join-password-file=/missing",
    "cannot join the cluster: open /missing",
  ],
  [`--listen-peer-urls=unix:///tmp/${"s".repeat(104)}`, "the path has 109 bytes"],
  ["--listen-peer-urls=unix:///dev/null", "/dev/null is not a socket"],
  ["--wal-dir=/dev/null/wal", "--wal-dir: cannot write to /dev/null: not a directory"],
  ["--initial-cluster-state=existing", "cannot fetch cluster info"],
  ["--name --client-cert-auth", "--client-cert-auth is a part of the value of --name"],
  ["--metrics-export-address=ftp://collector", "--metrics-export-address: invalid collector address"],
  ["--enable-distributed-tracing --distributed-tracing-address=a:b", "invalid collector address"],
  ["--environment-file=/missing", "--environment-file: open /missing"],
])("rejects %s", async (flags, cause) => {
  const { exitCode, stdout, stderr } = await validate([`--data-dir=${scratchDirectory()}`, ...flags.split(" ")]);
  expect(
    stderr
      .split("\n")
      .filter((line) => line.startsWith("error: "))
      .join("\n"),
  ).toContain(cause);
  expect(stdout + stderr).not.toMatch(/discovery failed|is valid|Usage/);
  expect(exitCode).toBe(1);
});

it("hides the password of an address without a scheme", async () => {
  const { rows } = await validate([`--data-dir=${scratchDirectory()}`, "--distributed-tracing-address=ann:secret@c:1"]);
  expect(rows.map(([, value]) => value)).toContain("ann:***@c:1");
});

it("says that an empty variable has its default", async () => {
  const { exitCode, stderr } = await validate([`--data-dir=${scratchDirectory()}`], { ETCD_WAL_DIR: "" });
  expect(stderr).toContain("ETCD_WAL_DIR is empty, so the default applies");
  expect(stderr).not.toContain("unrecognized");
  expect(exitCode).toBe(0);
});

it.each([
  ["a:\n  b: 1\n---\n# more\nname: a\n", "line 5: only the first YAML document is read"],
  [
    "socket-options:\n  reuse-port: true\nsocket-options:\n  reuse-address: true\n",
    "line 2: socket-options.reuse-port is lost",
  ],
  ['{"name": "a",\n "name": "b"}', "line 1: name is overridden by line 2"],
  ["name: a\n  auto-tls:true\n", "line 2: auto-tls is a part of the value of name"],
  ["name: a\npre-vote:\n", "line 2: pre-vote is empty"],
  ["# the endpre-vote: false\n", "line 1: pre-vote is a part of a comment"],
  ["socket-options.reuse-port: true\n", "means nothing (key: socket-options.reuse-port"],
  ["discovery-config:\n  token: *secret\n", 'line 2: unidentified alias; put a value that begins with "*"'],
])("names the lost line of %j", async (text, message) => {
  expect((await validate(["--config-file", save(text)])).stderr).toContain(message);
});

it.each([
  "--key-file=-----BEGIN PRIVATE KEY-----\nsesame",
  "--discovery-user=root:sesame --discovery-token=a",
  "--backup-url=s3://bucket?signature=sesame AWS_SESSION_TOKEN=a",
  "--name=a ETCD_DISCOVERY_USER=root:sesame ETCD_DISCOVERY_TOKEN=a",
  "--name=a AWS_SECRET_ACCESS_KEY=sesame",
  "--discovery-endpoints=root:sesame@127.0.0.1:1",
  "--discovery-endpoints=http://root:sesame@127.0.0.1:1",
  "--backup-url=s3://key:ses/sesame@bucket",
  "--initial-cluster=a=http://root:sesame@127.0.0.1:1",
])("prints no secret of %j", async (flag) => {
  const token = flag.includes("endpoints") ? ["--discovery-token=sesame"] : [];
  const { stdout, stderr } = await validate([`--data-dir=${scratchDirectory()}`, flag, ...token]);
  expect(stdout + stderr).toContain("***");
  expect(stdout + stderr).not.toContain("sesame");
});

it("hides the password of a variable that has swallowed another secret", async () => {
  const { stderr } = await validate([], { ETCD_DISCOVERY_USER: "root:sesame\nETCD_DISCOVERY_TOKEN=a" });
  expect(stderr).toContain('invalid value "root:***" for ETCD_DISCOVERY_USER: it includes the setting DISCOVERY_TOKEN');
});

it("tells root, and nobody else, that the owner of the data may have fewer permissions", async () => {
  const directory = scratchDirectory();
  const warns = async () => (await validate([`--data-dir=${directory}`])).stderr.includes("checked for root");
  expect(await warns()).toBe(false);
  chownSync(directory, process.getuid?.() || 4321, -1);
  expect(await warns()).toBe(process.getuid?.() === 0);
});

it("runs beside the member, whose data makes the bootstrap settings irrelevant", async () => {
  await using member = await MemberProcess.launch();
  await member.waitForLog("ready to serve client requests");
  const { directory, clientUrl: url } = member;
  const own = [`--data-dir=${directory}/data`, `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  const { exitCode, stderr } = await validate([...own, "--initial-cluster=other=http://localhost:1"]);
  expect(exitCode, stderr).toBe(0);
  const moved = await validate([...own, `--wal-dir=${directory}/fast`]);
  expect(moved).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("move its files to") });
  expect((await fetch(`${url}/health`)).status).toBe(200);
});
