import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, it } from "node:test";
import { planMembers } from "../members.mjs";

const program = join(import.meta.dirname, "../main.mjs");

async function isFree(port) {
  const server = createServer();
  const response = new Promise((resolve) =>
    server.once("error", () => resolve(false)).once("listening", () => resolve(true)),
  );
  server.listen(port, "127.0.0.1");
  if (!(await response)) return false;
  server.close();
  await once(server, "close");
  return true;
}

/** A first port at which nobody listens on any port of the cluster. */
async function findFirstPort(count) {
  for (;;) {
    const first = 20_000 + Math.floor(Math.random() * 10_000);
    const ports = planMembers([`--members=${count}`, `--first-port=${first}`]).flatMap(({ endpoint }) => {
      const port = Number(new URL(endpoint).port);
      return [port, port + 1];
    });
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return first;
  }
}

function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe("a cluster in one terminal", () => {
  for (const signal of ["SIGINT", "SIGKILL"]) {
    it(`serves, and ends as a whole: ${signal}`, async () => {
      const directory = mkdtempSync(join(tmpdir(), "cluster-"));
      const argv = ["--members=3", `--first-port=${await findFirstPort(3)}`, `--data-dir=${directory}`];
      const cluster = spawn(process.execPath, [program, ...argv], { stdio: ["ignore", "pipe", "inherit"] });
      const ended = once(cluster, "exit");
      let pids = [];
      for await (const line of createInterface({ input: cluster.stdout })) {
        assert.match(line, /^(one|two|three|cluster) +\S/);
        const found = /process ids: (.*?)\)/.exec(line);
        if (found === null) continue;
        pids = [...found[1].matchAll(/\d+/g)].map(Number);
        break;
      }
      assert.equal(pids.filter(isAlive).length, 3);
      cluster.kill(signal);
      cluster.stdout.resume();
      await ended;
      while (pids.some(isAlive)) await new Promise((resolve) => setTimeout(resolve, 50));
      rmSync(directory, { recursive: true });
    });
  }
});
