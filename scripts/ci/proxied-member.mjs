#!/usr/bin/env node
// A member behind a `grpc-proxy` of its own, started and stopped as if it were the member: with QUORATE_BINARY=scripts/ci/proxied-member.mjs
// every suite that runs a member runs it through the proxy. The proxy takes the member's address for clients, the member gets another.
import { spawn } from "node:child_process";
import { join, resolve } from "node:path";
import { findFreePort } from "../../tests/harness/dist/index.js";

const { QUORATE_DIST: built } = process.env;
const quorate = resolve(built ?? join(import.meta.dirname, "../../bin"), "quorate");
const flags = process.argv
  .slice(2)
  .join("\n")
  .replaceAll(/^(--[\w-]+)\n(?!--)/gm, "$1=")
  .split("\n");
const listen = flags.find((flag) => flag.startsWith("--listen-client-urls="))?.split("=")[1] ?? "http://127.0.0.1:2379";

const endpoint = `127.0.0.1:${await findFreePort()}`;

const env = { ...process.env, QUORATE_ENDS_WITH_PARENT: "true" };
const run = (words) => spawn(quorate, words, { env, stdio: ["ignore", "inherit", "inherit"] });
const member = run([
  ...flags.filter((flag) => !flag.startsWith("--listen-client-urls=")),
  `--listen-client-urls=http://${endpoint}`,
]);
// Without an address to advertise the proxy tells of the members, as a member does.
const proxy = run([
  ...["grpc-proxy", "start", `--endpoints=${endpoint}`, `--listen-addr=${new URL(listen).host}`],
  ...["--advertise-client-url=", "--max-send-bytes=104857600"],
]);

for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => member.kill(signal));
member.once("close", (code, signal) => {
  proxy.kill("SIGKILL");
  process.exitCode = code ?? (signal === null ? 1 : 0);
});
proxy.once("close", () => member.kill());
