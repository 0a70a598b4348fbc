import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Agent, get, type RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { promisify } from "node:util";
import { clientContext, connectTls, dial } from "@quorate/common";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { s3Agents } from "../../src/store/s3-agents.js";

const fixture = (name: string) => `${import.meta.dirname}/../../../transport/test/fixtures/${name}`;
const host = "127.0.0.1";

const connectors = {
  "the S3 agent": async (port: number) => {
    vi.stubEnv("AWS_CA_BUNDLE", fixture("ca.crt"));
    onTestFinished(() => void vi.unstubAllEnvs());
    const { httpsAgent } = s3Agents(5000);
    return (await promisify(httpsAgent.createConnection)({ host, port })) as TLSSocket;
  },
  connectTls: async (port: number) => {
    const [place, signal] = [{ host, port }, AbortSignal.timeout(5000)];
    const tls = { ...clientContext({}), verifiesServer: false, serverName: host, protocol: "http/1.1" } as const;
    return connectTls(await dial(place, { signal }), { place, tls }, signal);
  },
};

describe.each(Object.entries(connectors))("a connection of %s", (_, connect) => {
  /** An agent with one connection at a time, which it gets while the server's session tickets are unread. */
  async function agentAt(listener: RequestListener) {
    const identity = { cert: readFileSync(fixture("server.crt")), key: readFileSync(fixture("server.key")) };
    const server = createServer(identity, listener).listen(0, host);
    await once(server, "listening");
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => void server.close().closeAllConnections());
    const accepted: TLSSocket[] = [];
    agent.createConnection = (_options, done) => {
      const connecting = connect((server.address() as AddressInfo).port);
      void Promise.all([connecting, once(server, "secureConnection")]).then(async ([socket, [serverSide]]) => {
        accepted.push(serverSide);
        // The server has then sent its tickets, and the event loop has not polled since.
        await setImmediate();
        done?.(null, socket);
      });
      return undefined;
    };
    const ask = async () => text((await once(get({ agent }), "response"))[0]);
    return { ask, accepted };
  }

  it("serves a request although the server's last handshake messages are unread", async () => {
    const { ask } = await agentAt((_request, response) => response.end("right"));
    expect(await ask()).toBe("right");
  });

  it("also serves one that has waited for a connection", async () => {
    let waiting: Promise<string> | undefined;
    const { ask } = await agentAt((_request, response) => {
      waiting ??= ask();
      response.setHeader("connection", "close").end("right");
    });
    expect([await ask(), await waiting]).toEqual(["right", "right"]);
  });

  it("is not reused after the server has sent an unsolicited response", async () => {
    const { ask, accepted } = await agentAt((_request, response) => response.end("right"));
    await ask();
    await setImmediate();
    accepted[0]?.write("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nwrong");
    expect([await ask(), accepted.length]).toEqual(["right", 2]);
  });
});
