import assert from "node:assert/strict";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { issueCertificate, memberBinary, until } from "@quorate/tests-harness";
import { ctl, root, run, withPrograms } from "./programs.mjs";

const quorate = memberBinary();
const ready = "ready to serve client requests";

/** The test files that listen on or connect to a name. */
const nameDependentTests = {
  "packages/common": ["test/net/name-lookup", "test/net/dial"],
  "packages/transport": ["test/listener/bind", "test/listener/tls", "test/peers/tls"],
  "packages/client": ["test/credentials", "test/dialing"],
  "apps/server": ["test/serving/threads/shared-port", "test/proxy/discover"],
};

/** Each gets an empty directory, the file that is mounted on /etc/hosts, and whether ::1 exists. It throws when it fails. */
export const checks = {
  "quick start": ({ directory }) =>
    withPrograms(directory, async (start) => {
      await start(quorate).waitForLog(ready);
      assert.equal(await ctl("put", "greeting", "hello"), "OK\n");
      assert.equal(await ctl("get", "greeting"), "greeting\nhello\n");
      assert.equal(await ctl("--endpoints=localhost:2379", "get", "greeting"), "greeting\nhello\n");
    }),

  async "name-dependent tests"() {
    for (const [directory, files] of Object.entries(nameDependentTests)) {
      const vitest = join(root, "node_modules/.bin/vitest");
      await run(vitest, ["run", "--no-isolate", "--maxWorkers=1", ...files], { cwd: join(root, directory) });
    }
  },

  "wildcard address and keepalives": ({ directory, hasIpv6 }) =>
    withPrograms(directory, async (start) => {
      const urls = ["--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://localhost:2379"];
      await Promise.all([
        start(quorate, ...urls, "--front-threads=1").waitForLog(ready),
        start(quorate, "gateway", "--listen-addr=:3001", "--endpoints=localhost:2379", "start").waitForLog(
          "ready to proxy",
        ),
        start(quorate, "grpc-proxy", "--listen-addr=0.0.0.0:3002", "--endpoints=:3001", "start").waitForLog(
          "started gRPC",
        ),
      ]);
      await ctl("--endpoints=:3002", "put", "key", "value");
      // Its watch passes through the proxy, the client library and the gateway.
      await start(join(root, "bin/quoratectl"), "--endpoints=127.0.0.1:3002", "watch", "--rev=1", "key").waitForLog(
        "value",
      );
      await until(
        () => `TCP keepalive on ${socketsWithoutKeepAlive().join(", ")}`,
        () => socketsWithoutKeepAlive().length === 0,
        { failsOnError: true },
      );
      for (const host of hasIpv6 ? ["127.0.0.1", "[::1]"] : ["127.0.0.1"]) {
        for (const port of [2379, 3001, 3002]) assert.ok((await fetch(`http://${host}:${port}/health`)).ok);
      }
    }),

  // The names are aliases in the hosts file that appear after the start, and the certificate has only a wildcard for them.
  "peers by name": ({ directory, hostsFile }) =>
    withPrograms(directory, async (start) => {
      const extensions = "basicConstraints=critical,CA:TRUE\nsubjectAltName=DNS:*.store.test";
      issueCertificate(directory, "peer", { issuer: "peer", extensions });
      const members = [1, 2].map((n) =>
        start(
          quorate,
          ...[
            `--name=m${n}`,
            `--listen-client-urls=http://localhost:${n}2379`,
            `--advertise-client-urls=http://localhost:${n}2379`,
          ],
          ...[
            `--listen-peer-urls=https://0.0.0.0:${n}2380`,
            `--initial-advertise-peer-urls=https://own.store.test:${n}2380`,
          ],
          "--initial-cluster=m1=https://m1.store.test:12380,m2=https://m2.store.test:22380",
          "--peer-client-cert-auth",
          ...["--peer-cert-file=peer.crt", "--peer-key-file=peer.key", "--peer-trusted-ca-file=peer.crt"],
        ),
      );
      for (const member of members) await member.waitForLog("failed to resolve URL Host");
      appendFileSync(hostsFile, "127.0.0.1 machine own.store.test m1.store.test m2.store.test\n");
      for (const member of members) await member.waitForLog(ready);
      assert.equal(await ctl("--endpoints=:22379", "put", "key", "value"), "OK\n");
    }),
};

/** The established TCP sockets of this network namespace whose running timer is not that of keepalives. @see proc_net(5) */
function socketsWithoutKeepAlive() {
  const rows = ["tcp", "tcp6"].flatMap((table) =>
    readFileSync(`/proc/net/${table}`, "utf8").trim().split("\n").slice(1),
  );
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter(([, , , state, , timer]) => state === "01" && !timer.startsWith("02:"))
    .map(([, local, remote]) => `${local}->${remote}`);
}
