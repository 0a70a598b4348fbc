import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { peerOf } from "../../src/listener/socket-wire.js";
import { bindHost, listenOn } from "../../src/listener/bind.js";

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));

function buildServer(): Server {
  const server = createServer((socket) => socket.end(peerOf(socket, undefined).remoteAddress));
  onTestFinished(() => void server.close());
  return server;
}

async function addressSeen(host: string, port: number): Promise<string> {
  return String((await once(connect({ host, port }), "data"))[0]);
}

describe("bindHost", () => {
  async function attempts(host: string, { addresses = [host], failure = "" } = {}): Promise<string[]> {
    const tried: string[] = [];
    const bind = async (address: string): Promise<void> => {
      tried.push(address);
      if (address === "::" && failure !== "") throw Object.assign(new Error(failure), { code: failure });
    };
    await bindHost(host, bind, async () => addresses);
    return tried;
  }

  it.each([
    [["::1", "127.0.0.1"], "127.0.0.1"],
    [["127.0.0.1", "::1"], "127.0.0.1"],
    [["::1"], "::1"],
  ])("binds a name with the addresses %j to %s", async (addresses, bound) => {
    expect(await attempts("localhost", { addresses })).toEqual([bound]);
  });

  it.each(["", "0.0.0.0", "::"])("binds %j to both families, or to IPv4 where there is no IPv6", async (host) => {
    expect(await attempts(host)).toEqual(["::"]);
    expect(await attempts(host, { failure: "EAFNOSUPPORT" })).toEqual(["::", "0.0.0.0"]);
  });

  it("does not settle for IPv4 when the port is in use", async () => {
    await expect(attempts("0.0.0.0", { failure: "EADDRINUSE" })).rejects.toThrow("EADDRINUSE");
  });
});

describe("listenOn", () => {
  it.each(["localhost", "::ffff:127.0.0.1", "0.0.0.0", "::", "0:0::0", ""])(
    "serves 127.0.0.1 on %j, and reports the client's address as IPv4",
    async (host) => {
      expect(await addressSeen("127.0.0.1", await listenOn(buildServer(), { host, port: 0 }))).toBe("127.0.0.1");
    },
  );

  it("serves IPv6 on 0.0.0.0", async ({ skip }) => {
    skip(!hasIpv6, "this machine has no ::1");
    expect(await addressSeen("::1", await listenOn(buildServer(), { host: "0.0.0.0", port: 0 }))).toBe("::1");
  });

  describe("a path", () => {
    function buildPath(): string {
      const directory = mkdtempSync(join(tmpdir(), "bind-"));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      return join(directory, "s");
    }

    it("replaces the socket of a process that was killed", async () => {
      const path = buildPath();
      const program = 'net.createServer().listen(process.argv[1], () => process.kill(process.pid, "SIGKILL"))';
      spawnSync(process.execPath, ["-e", program, path]);
      expect(existsSync(path)).toBe(true);
      const server = buildServer();
      await listenOn(server, { path });
      expect(server.listening).toBe(true);
    });

    it("leaves a socket that is in use", async () => {
      const path = buildPath();
      await listenOn(buildServer(), { path });
      await expect(listenOn(buildServer(), { path })).rejects.toMatchObject({ code: "EADDRINUSE" });
    });

    it("leaves a file that is no socket", async () => {
      const path = buildPath();
      writeFileSync(path, "data");
      await expect(listenOn(buildServer(), { path })).rejects.toMatchObject({ code: "EADDRINUSE" });
      expect(readFileSync(path, "utf8")).toBe("data");
    });
  });
});
