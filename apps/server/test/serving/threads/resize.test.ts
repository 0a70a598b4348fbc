import { once } from "node:events";
import { connect } from "node:net";
import { RealClock } from "@quorate/common";
import { createLogger, createMetrics } from "@quorate/telemetry";
import { findFreePort } from "@quorate/tests-harness";
import { ConnectionRoom } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { readConfig } from "../../../src/config/read-config.js";
import { ApiThreads } from "../../../src/serving/threads/api-threads.js";

it("a front thread follows a changed share of connections", async () => {
  const port = await findFreePort();
  const url = `http://127.0.0.1:${port}`;
  const read = readConfig({
    argv: ["--front-threads=1", `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
    environment: {},
    readFile: () => new Uint8Array(),
    runtime: { version: "v24.9.0", platform: "linux", architecture: "x64" },
  });
  if (read.kind === "exit") throw new Error(read.stderr);
  const config = { ...read.config, memory: { ...read.config.memory } };
  const threads = new ApiThreads(config, {
    clock: new RealClock(),
    logger: createLogger({ level: "info", format: "json", outputs: ["/dev/null"] }),
    metrics: createMetrics({ grpcMethods: [] }),
    pages: () => new Response(),
    connectionLimit: new ConnectionRoom({ max: 10_000 }),
    fatal: (error) => expect.unreachable(error.message),
  });
  onTestFinished(() => threads.stop({ graceMs: 0 }));
  await threads.listen(config.clientListeners);
  config.memory.connectionBytes = 0;
  threads.onMemoryBudgetChanged();
  // The reserve alone holds 341 sockets. The port is paused, so no timeout closes one.
  const sockets = Array.from({ length: 400 }, () => connect(port, "127.0.0.1").resume());
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
  });
  await expect(Promise.any(sockets.map((socket) => once(socket, "close")))).resolves.toEqual([false]);
});
