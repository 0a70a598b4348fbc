import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findFreePort, memberBinary, MemberProcess } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { Http1Exchange } from "../../src/http/http1-exchange.js";

const notified = "successfully notified init daemon";

/** Whether the member answers a GET on one of its ports. */
async function responses(port: number, path = "/health"): Promise<boolean> {
  const exchange = await Http1Exchange.open(port, {}).catch(() => undefined);
  if (exchange === undefined) return false;
  exchange.send(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n`);
  await exchange.until(() => exchange.answer.isComplete, 60_000);
  exchange.close();
  return exchange.answer.status === 200;
}

/** A member that a shell starts in a way of its own. `$binary` is the program. */
async function launchBy(script: string): Promise<MemberProcess> {
  const place = await MemberProcess.prepare();
  onTestFinished(() => place.dispose());
  const binary = join(place.directory, "start");
  writeFileSync(binary, `#!/bin/sh\nbinary='${memberBinary()}'\n${script}\n`);
  chmodSync(binary, 0o755);
  return MemberProcess.launch({ binary });
}

function send(member: MemberProcess, signal: NodeJS.Signals): void {
  process.kill(member.pid as number, signal);
}

describe("a signal that etcd does not listen to", () => {
  it("changes nothing, and opens no debugger", async () => {
    const debuggerPort = await findFreePort();
    const environment = { NODE_OPTIONS: `--inspect-port=127.0.0.1:${debuggerPort}` };
    await using member = await MemberProcess.launch({ environment });
    const signals = ["SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGIO", "SIGPIPE", "SIGWINCH", "SIGCONT"] as const;
    for (const signal of signals) {
      send(member, signal);
      expect([signal, await responses(member.clientPort)]).toEqual([signal, true]);
    }
    expect(await responses(debuggerPort, "/json/version")).toBe(false);
  });
});

describe("a signal that ends the member", () => {
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
    it(`lets it finish first, however often it comes: ${signal}`, async () => {
      await using member = await MemberProcess.launch();
      await member.waitForLog(notified);
      send(member, signal);
      send(member, signal);
      expect(await member.exit).toEqual({ code: undefined, signal });
      expect(member.log.match(/closed etcd server/g)).toHaveLength(1);
    });
  }

  it("ends it at once when it is SIGQUIT", async () => {
    await using member = await MemberProcess.launch();
    send(member, "SIGQUIT");
    expect(await member.exit).toEqual({ code: 2, signal: undefined });
    expect(member.log).not.toContain("closed etcd server");
  });

  it("does not when nohup has switched it off", async () => {
    await using member = await launchBy(`trap '' HUP; exec "$binary" "$@"`);
    await member.waitForLog(notified);
    send(member, "SIGHUP");
    expect(await responses(member.clientPort)).toBe(true);
    expect(member.log).not.toContain("shutting down");
  });
});

describe("a log that cannot be written", () => {
  // Linux alone has a device that is always full.
  it.runIf(existsSync("/dev/full"))("does not keep a member from serving: a full disk", async () => {
    await using member = await launchBy(`exec "$binary" "$@" >/dev/full 2>&1`);
    expect(await responses(member.clientPort)).toBe(true);
  });

  // Linux alone has a device that is always full.
  it.runIf(existsSync("/dev/full"))("does not keep a member from serving: a full disk for its files", async () => {
    await using member = await MemberProcess.launch({ flags: ["--log-outputs=/dev/full,stdout"] });
    expect(await responses(member.clientPort)).toBe(true);
  });

  it("does not keep a member from serving: closed outputs", async () => {
    await using member = await launchBy(`exec "$binary" "$@" >&- 2>&-`);
    expect(await responses(member.clientPort)).toBe(true);
  });

  it("does not keep a member from serving: a reader that has gone", async () => {
    await using member = await launchBy(`mkfifo pipe; exec 3<>pipe 4>pipe 3<&-; exec "$binary" "$@" >&4 2>&4`);
    expect(await responses(member.clientPort)).toBe(true);
  });
});
