import { X509Certificate } from "node:crypto";
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readMemberLog } from "@quorate/datadir/internal";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { runOffline } from "./run-offline.js";

let directory = "";
const at = (path: string): string => join(directory, path);
const read = (path: string): string => readFileSync(at(path), "utf8");
const certificateAt = (path: string) => new X509Certificate(read(path));
const deploy = (...words: string[]) => runOffline("deploy", directory, ...words);
const issue = (name: string, ...words: string[]) =>
  runOffline("certificate", at(name), `--ca-cert=${at("admin/ca.crt")}`, `--ca-key=${at("admin/ca.key")}`, ...words);
const failure = (text: string) => ({
  exitCode: expect.toSatisfy((code) => code > 0),
  stderr: expect.stringContaining(text),
});

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "deploy-"));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

describe("deploy", () => {
  it("writes private folders, with the CA's key only for the administrator", async () => {
    expect(await deploy("m1", "b=10.0.0.2", "c=[2001:db8::3]")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(readdirSync(at("b"))).toEqual(["ca.crt", "member.crt", "member.key", "quorate.env"]);
    expect(readdirSync(at("admin")).join(" ")).toBe("ca.crt ca.key cluster.sh root.crt root.key root.password");
    const paths = readdirSync(directory, { recursive: true, encoding: "utf8" });
    expect(paths.filter((path) => statSync(at(path)).mode & 0o077)).toEqual([]);
    expect(read("c/quorate.env")).toContain(
      "ETCD_JOIN=https://m1:2379,https://10.0.0.2:2379,https://[2001:db8::3]:2379\n",
    );
    expect(certificateAt("b/member.crt").subjectAltName).toBe("IP Address:10.0.0.2");
    expect(certificateAt("admin/root.crt").keyUsage).toEqual(["1.3.6.1.5.5.7.3.2"]);
  });

  it("writes nothing if one file exists", async () => {
    await deploy("m1");
    const key = read("admin/ca.key");
    expect(await deploy("m2")).toMatchObject(failure("ca.key exists"));
    expect([read("admin/ca.key"), existsSync(at("m2"))]).toEqual([key, false]);
  });

  it.for([
    [[], "needs a directory and the members"],
    [["a", "A=b"], "two members have the name a"],
    [["a=h", "b=h"], "two members have the address h"],
    [["admin"], 'cannot be "admin"'],
    [["../a"], "is not NAME or NAME=ADDRESS"],
    [["a=https://h:2379"], "without a scheme or a port"],
    [["a=0.0.0.0"], "is not the DNS name or IP address"],
    [["a=h,b=i"], "separated by spaces"],
    [["a", "--peer-port=2379"], "ports must differ"],
    [["a", "--data-dir=data"], "absolute path"],
    [["a", "--days=0"], "--days must be"],
    [["a", "--ca-cert=x"], "given together"],
    [["a", "--join=https://b:2379"], "ca.crt: no such file"],
  ] as const)("refuses %j", async ([words, message]) => {
    expect(await deploy(...words)).toMatchObject(failure(message));
    expect(readdirSync(directory)).toEqual([]);
  });

  it("copies no key from a file that has both the CA and its key, and ends with that CA", async () => {
    await runOffline("certificate", "--authority", "--days=40", at("own"));
    writeFileSync(at("both.pem"), `\ufeff${read("own.key")}${read("own.crt")}`.replaceAll("\n", "\r\n"));
    expect(await deploy("m1", `--ca-cert=${at("both.pem")}`, `--ca-key=${at("both.pem")}`)).toMatchObject({
      exitCode: 0,
    });
    expect([read("m1/ca.crt").includes("KEY"), existsSync(at("admin/ca.key"))]).toEqual([false, false]);
    expect(certificateAt("m1/member.crt").validTo).toBe(certificateAt("own.crt").validTo);
  });
});

describe("certificate", () => {
  beforeEach(async () => void (await deploy("m1=db.example.com")));

  it("issues one for a user, and one without a common name", async () => {
    await issue("ann, b");
    await issue("browser", "--no-common-name");
    expect(certificateAt("ann, b.crt").toLegacyObject().subject).toEqual({ CN: "ann, b" });
    expect(certificateAt("browser.crt").subject).toBe("O=browser");
  });

  it("replaces files only to renew them, and keeps the names", async () => {
    const before = certificateAt("m1/member.crt");
    expect(await issue("m1/member")).toMatchObject(failure("pass --renew"));
    expect(await issue("m1/member", "--renew")).toMatchObject({ exitCode: 0 });
    const after = certificateAt("m1/member.crt");
    expect([after.subject, after.subjectAltName]).toEqual(["CN=member", "DNS:db.example.com"]);
    expect(after.publicKey.equals(before.publicKey)).toBe(false);
  });

  it("never replaces a CA, and signs only with one", async () => {
    await runOffline("certificate", "--authority", at("other"));
    expect(await issue("admin/ca", "--renew")).toMatchObject(failure("would destroy"));
    expect(await issue("other", "--renew")).toMatchObject(failure("would destroy"));
    expect(await issue("a", `--ca-key=${at("other.key")}`)).toMatchObject(failure("is not the key of"));
    const member = [`--ca-cert=${at("m1/member.crt")}`, `--ca-key=${at("m1/member.key")}`];
    expect(await issue("a", ...member)).toMatchObject(failure("not that of a CA"));
  });
});

describe("--environment-file", () => {
  const on = (...words: string[]) => runOffline(...words, `--environment-file=${at("m1/quorate.env")}`);
  const data = 'a "b" $c';
  beforeEach(async () => void (await deploy("m1=127.0.0.1", `--data-dir=${at(data)}`)));

  it("bootstraps a member once, in the directory that systemd reads from the file", async () => {
    expect(await on("bootstrap")).toMatchObject({ exitCode: 0 });
    expect(readMemberLog(at(`${data}/member/wal`))).toMatchObject({ entries: [], hardState: undefined });
    rmSync(at("m1/quorate.env.bootstrapped"));
    expect(await on("bootstrap")).toMatchObject(failure("not empty"));
  });

  it("bootstraps a member that has lost its data only for another cluster", async () => {
    await on("bootstrap");
    rmSync(at(data), { recursive: true });
    expect(await on("bootstrap")).toMatchObject(failure("has been bootstrapped before"));
    appendFileSync(at("m1/quorate.env"), `ETCD_INITIAL_CLUSTER_TOKEN=other\nETCD_BACKUP_URL=file://${at("new")}\n`);
    writeFileSync(at("new"), "");
    expect(await on("bootstrap")).toMatchObject(failure("cannot tell whether"));
    rmSync(at("new"));
    expect(await on("bootstrap")).toMatchObject({ exitCode: 0 });
  });

  it("gives the object store the file's credentials, and not the shell's", async () => {
    for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]) vi.stubEnv(name, "shell");
    appendFileSync(at("m1/quorate.env"), "AWS_ACCESS_KEY_ID=file\nAWS_SECRET_ACCESS_KEY=ab$cd e\n");
    expect(await on("backup", "restore")).toMatchObject(failure("has no ETCD_BACKUP_URL"));
    expect([process.env.AWS_SECRET_ACCESS_KEY, process.env.AWS_SESSION_TOKEN]).toEqual(["ab$cd e", undefined]);
  });

  it.for([
    ["export ETCD_WAL_DIR=/wal", 'remove the word "export"'],
    ["ETCD_DATA_DIR=data", "ETCD_DATA_DIR to an absolute path"],
    ["ETCD_CONFIG_FILE=/etc/etcd.yml", "ETCD_CONFIG_FILE"],
  ] as const)("refuses a restore with %s", async ([line, message]) => {
    appendFileSync(at("m1/quorate.env"), `${line}\n`);
    expect(await on("snapshot", "restore", "backup.db")).toMatchObject(failure(message));
  });
});
