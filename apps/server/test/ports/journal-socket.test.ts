import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { openJournalSocket } from "../../src/ports/journal-socket.js";
import { scratchDirectory } from "../lifecycle/process/scratch.js";

/** Prints what arrives as the journal takes it: how large it was, how it came, and its end. */
const listener = `
import fcntl, os, socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
print("bound", flush=True)
while True:
    data, files, _, _ = socket.recv_fds(s, 4194304, 1)
    for file in files:
        sealed = fcntl.fcntl(file, 1034)
        data = os.pread(file, 4194304, 0)
        os.close(file)
    print(len(data), f"file sealed {sealed}" if files else "datagram", data[-12:].decode().strip(), flush=True)
`;

function hasPython(): boolean {
  try {
    execFileSync("python3", ["-c", "import socket; socket.recv_fds"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

describe("openJournalSocket", () => {
  // Node cannot open the other end either; the full check installs Python.
  it.skipIf(!hasPython())("hands over entries of any size", async () => {
    const path = join(scratchDirectory(), "socket");
    const child = spawn("python3", ["-c", listener, path], { stdio: ["ignore", "pipe", "inherit"] });
    onTestFinished(() => void child.kill());
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const next = async (): Promise<unknown> => (await lines.next()).value;
    expect(await next()).toBe("bound");

    const socket = openJournalSocket(path);
    expect(socket.send(Buffer.from("MESSAGE=short\n"))).toBe(true);
    expect(await next()).toBe("14 datagram SSAGE=short");
    expect(socket.send(Buffer.from(`MESSAGE=${"x".repeat(2_000_000)} long\n`))).toBe(true);
    expect(await next()).toBe("2000014 file sealed 15 xxxxxx long");

    // Nobody reads any more: the queue fills up, and nobody waits for it.
    child.kill("SIGSTOP");
    let sent = 0;
    while (sent < 100_000 && socket.send(Buffer.from("MESSAGE=a\n"))) sent += 1;
    expect(sent).toBeLessThan(100_000);
    socket.close();
    child.kill("SIGKILL");
  });

  it("says that there is no journal", () => {
    expect(() => openJournalSocket("/nowhere/socket")).toThrow(expect.objectContaining({ code: "ENOENT" }));
  });
});
