// Three members with mutual TLS live through 400 days, in which certificates of 90 days are renewed every 60.
// libfaketime advances the wall clock of every process. The simulation covers the timers, but it has no TLS.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempDisposableSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster, check, eventually, findFreePort, finishChecks, memberBinary } from "@quorate/tests-harness";

const [lifetimeDays, renewalDays, lastDay] = [90, 60, 420];
const dayMs = 86_400_000;

await check("the members run without an incident", async () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-renewals-"));
  const path = (name: string): string => join(scratch.path, name);
  const environment = {
    LD_PRELOAD: "/usr/$LIB/faketime/libfaketimeMT.so.1",
    FAKETIME_TIMESTAMP_FILE: path("clock"),
    FAKETIME_CACHE_DURATION: "1",
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    FAKETIME_FORCE_MONOTONIC_FIX: "0",
    NO_FAKE_STAT: "1",
  };
  const options = { cwd: scratch.path, env: { ...process.env, ...environment }, encoding: "utf8" } as const;
  const openssl = (words: string) => execFileSync("openssl", words.split(" "), { ...options, stdio: "pipe" });
  const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

  function setDay(day: number): void {
    writeFileSync(path("clock.new"), `+${day}d\n`);
    renameSync(path("clock.new"), path("clock"));
  }

  /** Replaces the key and then the certificate, as a renewal does. @returns when the certificate expires. */
  function issue(name: string): number {
    openssl(`req -new ${newKey} -keyout new.key -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1 -out request`);
    openssl(`x509 -req -in request -CA ca.crt -CAkey ca.key -copy_extensions copy -days ${lifetimeDays} -out new.crt`);
    for (const ending of ["key", "crt"]) renameSync(path(`new.${ending}`), path(`${name}.${ending}`));
    return Date.parse(new X509Certificate(readFileSync(path(`${name}.crt`))).validTo);
  }

  setDay(0);
  openssl(`req -x509 ${newKey} -keyout ca.key -subj /CN=ca -days 3650 -out ca.crt`);
  for (const name of ["member", "renewed", "forgotten"]) issue(name);
  const metricsPort = await findFreePort();
  await using cluster = await new Cluster({
    size: 3,
    scheme: "https",
    peerScheme: "https",
    environment,
    flags: ["", "peer-"].flatMap((port) => [
      ...[`--${port}cert-file=${path("member.crt")}`, `--${port}key-file=${path("member.key")}`],
      ...[`--${port}trusted-ca-file=${path("ca.crt")}`, `--${port}client-cert-auth`],
    ]),
    optionsOf: (_, index) => ({ flags: index === 0 ? [`--listen-metrics-urls=http://127.0.0.1:${metricsPort}`] : [] }),
  }).launch();
  const restarted = cluster.members[2] ?? assert.fail("there is no third member");

  function put(endpoint: string, user: string) {
    const words = [`--endpoints=${endpoint}`, "--cacert=ca.crt", `--cert=${user}.crt`, `--key=${user}.key`];
    return spawnSync(join(dirname(memberBinary()), "quoratectl"), [...words, "put", "key", user], options);
  }

  for (let day = renewalDays; day <= lastDay; day += renewalDays) {
    await check(`day ${day}: the renewed certificates are in use`, async () => {
      setDay(day);
      await sleep(2500); // Each process reads the clock's file once a second.
      const expiryMs = issue("member");
      issue("renewed");
      assert.equal(Math.round((expiryMs - Date.now()) / dayMs), day + lifetimeDays, "libfaketime has no effect");

      // The other two keep running, and must accept new peer connections and open their own.
      await restarted.stop();
      restarted.start();
      await restarted.waitForPort(restarted.clientPort);
      for (const { clientUrl } of cluster.members) {
        await eventually(() => {
          const { stdout, stderr } = put(clientUrl, "renewed");
          assert.equal(stdout, "OK\n", stderr);
        });
      }
      const { status, stderr } = put(String(cluster.members[0]?.clientUrl), "forgotten");
      assert.equal(status === 0, day < lifetimeDays, `a certificate that was never renewed: ${stderr}`);

      const page = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics?quorate`)).text();
      const series = page.matchAll(/^quorate_certificate_expiry_timestamp_seconds\{.*subject="CN=member".*\} (\S+)$/gm);
      assert.deepEqual(
        Array.from(series, ([, seconds]) => Number(seconds) * 1000),
        [expiryMs, expiryMs],
      );
    });
  }
});
await finishChecks();
