import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { realHostServices } from "../../../src/lifecycle/process/real-process.js";
import { runValidate } from "../../../src/lifecycle/validate/run-validate.js";
import { serve } from "../../support/serving-member.js";
import { scratchDirectory } from "../process/scratch.js";

async function validate(argv: readonly string[], environment: Record<string, string> = {}) {
  const output = { stdout: "", stderr: "" };
  const exitCode = await runValidate({
    ...realHostServices(),
    argv: ["validate", ...argv],
    environment,
    writeOut: (text) => {
      output.stdout += text;
    },
    writeError: (text) => {
      output.stderr += text;
    },
  });
  return { exitCode, ...output, rows: output.stdout.split("\n").map((line) => line.split(/ {2,}/)) };
}

function save(text: string): string {
  const path = join(scratchDirectory(), "settings");
  writeFileSync(path, text);
  return path;
}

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
  ["--join=http://localhost:1 --join-user=root --join-password-file=/missing", "--join cannot read /missing"],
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

it("warns of a WAL directory that cannot be created", async () => {
  const { stderr } = await validate([`--data-dir=${scratchDirectory()}`, "--wal-dir=/dev/null/wal"]);
  expect(stderr).toContain("--wal-dir: cannot write to /dev/null: not a directory");
});

it("runs beside the member, whose data makes the bootstrap settings irrelevant", async () => {
  const member = await serve([]);
  const url = `http://127.0.0.1:${member.port}`;
  const own = [`--data-dir=${member.directory}/data`, `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  expect(await validate([...own, "--initial-cluster=other=http://localhost:1"])).toMatchObject({ exitCode: 0 });
  expect((await fetch(`${url}/health`)).status).toBe(200);
});
