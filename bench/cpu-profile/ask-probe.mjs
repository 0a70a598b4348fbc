// The other end of probe.mjs: a daemon with the probe in it, and the questions.
import net from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { checkoutLauncher } from "@quorate/tests-harness";
import { Server } from "../server.mjs";

const probe = pathToFileURL(join(import.meta.dirname, "probe.mjs")).href;

/** The variables that load the probe into a member. Its socket is in `directory`. */
export function probeEnvironment(directory) {
  return { NODE_OPTIONS: `--import ${probe}`, QUORATE_BENCH_PROBE: join(directory, "probe") };
}

/** Members of Quorate, not yet started, that answer `askProbe`. */
export function serverWithProbe(members = 1) {
  const server = new Server("quorate", checkoutLauncher, { members });
  server.environment = probeEnvironment(server.directory);
  return server;
}

/** @param request one of probe.mjs's commands. */
export function askProbe(server, request, pid = server.pid) {
  return new Promise((resolve, reject) => {
    const chunks = [];
    const socket = net.connect(`${server.environment.QUORATE_BENCH_PROBE}-${pid}`, () => socket.write(request));
    socket.on("data", (chunk) => chunks.push(chunk));
    socket.on("error", reject);
    socket.on("end", () => resolve(JSON.parse(Buffer.concat(chunks).toString())));
  });
}
