import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { clientContext, connectTls, dial } from "@quorate/common";
import { expect, it, onTestFinished, vi } from "vitest";
import { s3Agents } from "../../src/store/s3-agents.js";

const fixture = (name: string) => `${import.meta.dirname}/../../../transport/test/fixtures/${name}`;
const host = "127.0.0.1";

const connectors = {
  "the S3 agent": async (port: number) => {
    vi.stubEnv("AWS_CA_BUNDLE", fixture("ca.crt"));
    onTestFinished(() => void vi.unstubAllEnvs());
    const { httpsAgent } = s3Agents(5000);
    return (await promisify(httpsAgent.createConnection)({ host, port })) as Duplex;
  },
  connectTls: async (port: number) => {
    const [place, signal] = [{ host, port }, AbortSignal.timeout(5000)];
    const tls = { ...clientContext({}), verifiesServer: false, serverName: host, protocol: "http/1.1" } as const;
    return connectTls(await dial(place, { signal }), { place, tls }, signal);
  },
};

it.each(Object.entries(connectors))(
  "a connection of %s serves a request although the server's last handshake messages are unread",
  async (_, connect) => {
    const identity = { cert: readFileSync(fixture("server.crt")), key: readFileSync(fixture("server.key")) };
    const server = createServer(identity, (_request, response) => response.end()).listen(0, host);
    await once(server, "listening");
    onTestFinished(() => void server.close().closeAllConnections());
    const [socket] = await Promise.all([
      connect((server.address() as AddressInfo).port),
      once(server, "secureConnection"),
    ]);
    // The server has now sent its session tickets, and the event loop has not polled since.
    await setImmediate();
    const [response] = await once(get({ createConnection: () => socket }), "response");
    expect(response.statusCode).toBe(200);
  },
);
