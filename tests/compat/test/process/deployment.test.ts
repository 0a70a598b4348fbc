import { appendFileSync, chownSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isInstalled, memberBinary, until } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import { Hosts, succeed } from "./deployed-hosts.js";

const all = ["m1", "m2", "m3"];
const timeout = 600_000;
const ready = "ready to serve client requests";
const waiting = "waiting to join the cluster";
const hasRival = "has another cluster";
const enableAuth = `ctl user add root --interactive=false <root.password; ctl user add member --no-password
  for user in root member; do ctl user grant-role $user root; done; ctl auth enable`;

describe("a deployed cluster", () => {
  it("survives one lost member, waits after a total loss, and returns with one restore", { timeout }, async () => {
    const hosts = new Hosts();
    await hosts.deploy(all);
    const key = join(hosts.directory, "backup.key");
    writeFileSync(key, crypto.getRandomValues(Buffer.alloc(32)).toString("hex"), { mode: 0o600 });
    const backup = `ETCD_BACKUP_URL=file://${hosts.directory}/archive\nETCD_BACKUP_KEY_FILE=${key}\n`;
    await hosts.bootstrap(...all);
    const validation = await succeed([memberBinary(), "validate", "--environment-file", hosts.fileOf("m1")], "/");
    expect(validation).not.toMatch(/warning/);
    for (const name of all) appendFileSync(hosts.fileOf(name), backup);

    // Any two members found the cluster, and the third can come later.
    await Promise.all([hosts.start("m3").printed(ready), hosts.start("m2").printed(ready)]);
    await hosts.start("m1").printed(ready);
    await hosts.eventually("ctl put greeting hello");
    expect(await hosts.shell(enableAuth)).toMatchObject({ code: 0 });

    await hosts.lose("m1");
    expect((await hosts.on("m1", "bootstrap")).log).toMatch(/does not expect a first start of m1/);
    expect((await hosts.on("m1", "backup", "restore")).log).toMatch(/is running with data/);
    await hosts.start("m1").printed("joined the cluster as a voting member");
    await hosts.serve(all, "greeting", "hello");
    await hosts.eventually("ctl backup now");

    await hosts.lose(...all);
    expect((await hosts.on("m1", "bootstrap")).log).toMatch(/has been bootstrapped before/);
    // A new host has only the archive to tell it.
    rmSync(`${hosts.fileOf("m1")}.bootstrapped`);
    expect((await hosts.on("m1", "bootstrap")).log).toMatch(/has the backup of a cluster that has already run/);
    await Promise.all(all.map((name) => hosts.start(name).printed("quorateutl backup restore")));
    const diagnosis = await hosts.shell('"$CLIENT" diagnose --command-timeout=1s');
    expect(diagnosis.log).toMatch(/restore one from a backup/);
    expect(all.filter((name) => hosts.hasLog(name))).toEqual([]);

    expect((await hosts.on("m2", "backup", "restore")).log).toMatch(/is in use by .*stop that member first/);
    await hosts.stop("m2");
    expect(await hosts.on("m2", "backup", "restore")).toMatchObject({
      code: 0,
      log: expect.stringContaining("cluster of one"),
    });
    hosts.start("m2");
    await hosts.serve(all, "greeting", "hello");
    await hosts.eventually("ctl backup now && ctl backup status");
  });

  it("keeps the survivor's data when two members are lost, and restores it only once", { timeout }, async () => {
    const hosts = new Hosts();
    await hosts.deploy(all);
    // A member that was never bootstrapped waits, and then joins.
    const late = hosts.start("m3");
    await late.printed("quorateutl bootstrap");
    await hosts.bootstrap("m1");
    await hosts.start("m1").printed("serving peer traffic");
    await hosts.bootstrap("m2");
    hosts.start("m2");
    await late.printed("joined the cluster as a voting member");
    await hosts.eventually("ctl put greeting hello");
    await hosts.serve(all, "greeting", "hello");

    await hosts.lose("m2", "m3");
    await Promise.all(["m2", "m3"].map((name) => hosts.start(name).printed(waiting)));
    const survivor = hosts.settingsOf("m1").ETCD_ADVERTISE_CLIENT_URLS;
    await hosts.eventually(`ETCDCTL_ENDPOINTS=${survivor} ctl snapshot save survivor.db`);
    expect(all.filter((name) => hosts.hasLog(name))).toEqual(["m1"]);

    // The operator restores every host, as with etcd, and starts them together.
    await hosts.lose(...all);
    const restore = async (name: string) =>
      expect(await hosts.on(name, "snapshot", "restore", "admin/survivor.db")).toMatchObject({ code: 0 });
    await Promise.all(all.map(restore));
    const members = all.map((name) => ({ name, member: hosts.start(name) }));
    const having = (text: string) => members.filter(({ member }) => member.log.includes(text)).map(({ name }) => name);
    const hasDecided = () => having(ready).length + having(hasRival).length === all.length;
    await until("each member to serve or to give way", hasDecided, { withinMs: 180_000 });
    expect(having(ready)).toHaveLength(1);
    // The refusal outlasts a restart while that cluster is down.
    await hosts.stop(...all);
    await Promise.all(having(hasRival).map((name) => hosts.start(name).printed(waiting)));
    await hosts.lose(...having(hasRival));
    for (const name of all) hosts.start(name);
    await hosts.serve(all, "greeting", "hello");

    await hosts.deploy(["m4"], `--join=${survivor}`);
    expect((await hosts.on("m4", "bootstrap")).log).toMatch(/needs no bootstrap/);
    hosts.start("m4");
    await hosts.serve([...all, "m4"], "greeting", "hello");

    // This host knows no peer URLs, so only its start finds the running cluster.
    await hosts.lose("m4");
    await restore("m4");
    await hosts.start("m4").printed(hasRival);
  });

  // Only root can give files away.
  it.skipIf(process.getuid?.() !== 0)(
    "gives what root creates to the owner of the member's key (needs root)",
    async () => {
      const hosts = new Hosts();
      await hosts.deploy(["m1"]);
      appendFileSync(hosts.fileOf("m1"), `ETCD_WAL_DIR=${hosts.directory}/data/logs/m1\n`);
      chownSync(join(hosts.directory, "m1/member.key"), 4321, 4322);
      await hosts.bootstrap("m1");
      const data = join(hosts.directory, "data");
      const paths = ["", ...readdirSync(data, { recursive: true, encoding: "utf8" })];
      expect(paths.join()).toMatch(/logs\/m1\/.*\.wal/);
      expect(new Set(paths.map((path) => statSync(join(data, path)).uid))).toEqual(new Set([4321]));
    },
    timeout,
  );
});

const etcd = process.env.PEER_ETCD ?? "etcd";
const etcdctl = etcd.replace(/etcd$/, "etcdctl");
const selfSigned = (name: string): string =>
  `openssl req -x509 -key ${name}.key -utf8 -subj '/O=Müller & Co/OU=a+OU=b/CN=${name}' -days 100 -out ${name}.crt`;
const ecKey = (name: string, curve: string): string => `openssl ecparam -genkey -name ${curve} -out ${name}.key`;

/** Each script writes ca.crt and ca.key. */
const authorities = {
  "its own CA": undefined,
  "an RSA CA in PKCS #1": `openssl genrsa -traditional -out ca.key 2048; ${selfSigned("ca")}`,
  "an RSA CA in PKCS #8": `openssl genpkey -algorithm RSA -out ca.key; ${selfSigned("ca")}`,
  "a P-384 CA in SEC 1": `${ecKey("ca", "secp384r1")}; ${selfSigned("ca")}`,
  "an Ed25519 CA": `openssl genpkey -algorithm ed25519 -out ca.key; ${selfSigned("ca")}`,
  "an intermediate CA in PKCS #8": `${ecKey("top", "prime256v1")}; ${selfSigned("top")}
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ca.key
    ${selfSigned("ca")} -CA top.crt -CAkey top.key; cat top.crt >>ca.crt`,
};

// These need a real etcd with its etcdctl, and OpenSSL to create the existing CAs.
describe.skipIf(!isInstalled(etcd) || !isInstalled("openssl"))("etcd and etcdctl (needs etcd and openssl)", () => {
  it.for(Object.entries(authorities))("accept the certificates from %s", { timeout }, async ([kind, script]) => {
    const hosts = new Hosts();
    if (script !== undefined) await succeed(["bash", "-ec", script], hosts.directory);
    await hosts.deploy(["m1", "m2"], ...(script === undefined ? [] : ["--ca-cert=ca.crt", "--ca-key=ca.key"]));
    // The certificates carry the intermediate, so the root alone is enough to verify them.
    if (kind.includes("intermediate"))
      await succeed(["bash", "-ec", "for to in admin m1 m2; do cp top.crt $to/ca.crt; done"], hosts.directory);
    // A write needs both members, and so the peer certificates.
    for (const name of ["m1", "m2"]) hosts.start(name, etcd);
    await hosts.eventually("ctl put greeting hello", etcdctl);
    await hosts.eventually("ctl endpoint health");
    const strict = "openssl verify -x509_strict -CAfile admin/ca.crt -purpose sslserver m1/member.crt";
    if (script === undefined) await succeed(strict.split(" "), hosts.directory);
  });
});
