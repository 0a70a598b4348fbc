import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

const script = `
  const { useBatchSchedulingForBackgroundThreads } = require("../../../dist/lifecycle/process/background-thread-policy.js");
  const start = (name) => events.once(new worker_threads.Worker("setInterval(() => {}, 1000)", { eval: true, name }), "online");
  (async () => {
    await Promise.all([start("wal"), start("mvcc-store")]);
    useBatchSchedulingForBackgroundThreads({ after: (_, run) => run() });
    await start("mvcc-read");
    await timers.promises.setImmediate();
    for (const thread of fs.readdirSync("/proc/self/task")) fs.writeSync(1, fs.readFileSync("/proc/self/task/" + thread + "/stat"));
    process.exit();
  })();`;

// Only Linux has the policy.
it.runIf(process.platform === "linux")("changes the policy of background threads, and no thread's priority", () => {
  const output = execFileSync(process.execPath, ["-e", script], { cwd: import.meta.dirname, encoding: "utf8" });
  const threads = [...output.matchAll(/\((.*)\) (.*)/g)].map(([, name, rest = ""]) => {
    const fields = rest.split(" ");
    return { name, niceness: fields[16], policy: fields[38] };
  });
  const batched = threads.filter(({ policy }) => policy === "3").map(({ name }) => name);
  expect(new Set(batched)).toEqual(new Set(["node-V8Worker", "mvcc-store", "mvcc-read"]));
  expect(new Set(threads.map(({ niceness }) => niceness)).size).toBe(1);
});
