import { createServer, Server } from "node:net";
import { findFreePort } from "@quorate/tests-harness";
import { listenOn } from "@quorate/transport/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { reservePort } from "../../../src/serving/threads/shared-port.js";

describe.each(["127.0.0.1", "localhost", "0.0.0.0"])("a port of %s that threads are to share", (host) => {
  it("is not open to clients before the threads listen", async () => {
    const port = await findFreePort();
    const listen = vi.spyOn(Server.prototype, "listen");
    onTestFinished(() => listen.mockRestore());
    expect(await reservePort({ host, port })).toEqual({ host, port, sharesPort: true });
    expect(listen).not.toHaveBeenCalled();
  });

  it("is refused when others share it, unless that is wanted", async () => {
    const port = await findFreePort();
    const other = createServer();
    onTestFinished(() => void other.close());
    await listenOn(other, { host, port, sharesPort: process.platform === "linux" });
    await expect(reservePort({ host, port })).rejects.toMatchObject({ code: "EADDRINUSE" });
    expect(await reservePort({ host, port, sharesPort: true })).toMatchObject({ port });
  });
});
