import { createServer, Server } from "node:net";
import { listenOn } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { claimPort } from "../../src/threads/shared-port.js";

async function freePort(): Promise<number> {
  const server = createServer();
  const port = await listenOn(server, { host: "", port: 0 });
  await new Promise((resolve) => server.close(resolve));
  return port;
}

describe.each(["127.0.0.1", "localhost", "0.0.0.0"])("a port of %s that threads are to share", (host) => {
  it("is not open to clients before the threads listen", async () => {
    const port = await freePort();
    const listen = vi.spyOn(Server.prototype, "listen");
    onTestFinished(() => listen.mockRestore());
    expect(await claimPort({ host, port })).toEqual({ host, port, sharesPort: true });
    expect(listen).not.toHaveBeenCalled();
  });

  it("is refused when others share it, unless that is wanted", async () => {
    const port = await freePort();
    const other = createServer();
    onTestFinished(() => void other.close());
    await listenOn(other, { host, port, sharesPort: process.platform === "linux" });
    await expect(claimPort({ host, port })).rejects.toMatchObject({ code: "EADDRINUSE" });
    expect(await claimPort({ host, port, sharesPort: true })).toMatchObject({ port });
  });
});
