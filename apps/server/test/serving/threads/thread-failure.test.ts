import { type MemberId, RealClock } from "@quorate/common";
import { createLogger, createMetrics } from "@quorate/telemetry";
import { ConnectionRoom } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { readConfig } from "../../../src/config/read-config.js";
import type { Member } from "../../../src/member/member.js";
import { ApiThreads } from "../../../src/serving/threads/api-threads.js";

it("a front thread that fails ends the process: the member would be deaf on its connections", async () => {
  const read = readConfig({
    argv: [
      "--front-threads=1",
      "--listen-client-urls=http://127.0.0.1:0",
      "--advertise-client-urls=http://127.0.0.1:1",
    ],
    environment: {},
    readFile: () => new Uint8Array(),
    runtime: { version: "v24.9.0", platform: "linux", architecture: "x64" },
  });
  if (read.kind === "exit") throw new Error(read.stderr);
  const failure = Promise.withResolvers<Error>();
  const threads = new ApiThreads(read.config, {
    clock: new RealClock(),
    logger: createLogger({ level: "info", format: "json", outputs: ["/dev/null"] }),
    metrics: createMetrics({ grpcMethods: [] }),
    pages: () => new Response(),
    connectionLimit: new ConnectionRoom({ max: 10 }),
    fatal: failure.resolve,
  });
  onTestFinished(() => threads.stop({ graceMs: 0 }));
  const plans = await threads.choosePlans(read.config.clientListeners);
  expect([plans, await threads.listen(plans)]).toEqual([read.config.clientListeners, undefined]);
  // An id that is no number breaks what the thread relies on.
  const state = { mvcc: { replicaLocation: { path: "", guard: new SharedArrayBuffer(4) } } };
  const broken = { id: "none" as unknown as MemberId, startMs: 0, attachApiThread: () => {}, state };
  threads.attach(broken as unknown as Member);
  expect((await failure.promise).message).toContain("BigInt");
});
