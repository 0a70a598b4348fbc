import { spawn, spawnSync } from "node:child_process";
import { createInterface } from "node:readline";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { systemdNotify } from "../../../src/lifecycle/process/systemd-notify.js";
import { scratchDirectory } from "./scratch.js";

/** Prints each datagram with the process that sent it, a line each, until it is killed. Node opens no such sockets. */
const listener = `
import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1].replace("@", chr(0)))
print("bound", flush=True)
while True:
    text, extra, _, _ = s.recvmsg(4096, 256)
    print(text.decode(), struct.unpack("3i", extra[0][2])[0], flush=True)
`;
const canListen = process.platform === "linux" && spawnSync("python3", ["--version"]).status === 0;

describe("systemdNotify", () => {
  it("is absent when nobody asked to be told", () => {
    expect(systemdNotify({})).toBeUndefined();
    expect(systemdNotify({ NOTIFY_SOCKET: "" })).toBeUndefined();
  });

  // Only Linux has systemd.
  it.skipIf(process.platform !== "linux")("names a socket that is not there", async () => {
    const socket = join(scratchDirectory(), "notify");
    await expect(systemdNotify({ NOTIFY_SOCKET: socket })?.("READY=1")).rejects.toThrow(
      `cannot send to NOTIFY_SOCKET ${socket}: no such file or directory`,
    );
  });

  for (const kind of ["a socket in the file system", "an abstract socket"]) {
    // The full check installs Python.
    it.skipIf(!canListen)(`sends to ${kind} from this process (needs python3)`, async () => {
      const socket = `${kind.includes("abstract") ? "@" : ""}${join(scratchDirectory(), "notify")}`;
      const child = spawn("python3", ["-c", listener, socket], { stdio: ["ignore", "pipe", "inherit"] });
      onTestFinished(() => void child.kill());
      const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
      const next = async (): Promise<unknown> => (await lines.next()).value;
      expect(await next()).toBe("bound");
      const notify = systemdNotify({ NOTIFY_SOCKET: socket });
      await notify?.("READY=1");
      expect(await next()).toBe(`READY=1 ${process.pid}`);
      await notify?.("STOPPING=1");
      expect(await next()).toBe(`STOPPING=1 ${process.pid}`);
    });
  }
});
