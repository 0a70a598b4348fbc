import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { callMember, NoResponseError, RejectionError, streamMember } from "../src/member/gateway.js";

/** What a member answers, by path. */
const responses: Readonly<Record<string, readonly [number, string]>> = {
  "/v3/good": [200, '{"count":"1"}'],
  "/v3/refused": [403, '{"code":7,"message":"etcdserver: permission denied"}'],
  "/v3/certificate": [400, "CommonName of client sending a request against gateway will be ignored\n"],
  "/v3/lines": [200, '{"result":{"a":1}}\n{"result":{"a":2}}\n{"error":{"code":14,"message":"gone"}}\n'],
  "/v3/proxy": [200, "<html>"],
};

const server = createServer((request, response) => {
  if (request.url === "/v3/silence") {
    request.socket.destroy();
    return;
  }
  const [status, body] = responses[request.url ?? ""] ?? [404, "404 page not found\n"];
  response.writeHead(status).end(body);
});
let origin = "";
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => server.close());

const failureOf = (path: string) => callMember(origin, path, {}, {}).catch((error: unknown) => error);

describe("callMember", () => {
  it("gives the answer", async () => {
    expect(await callMember(origin, "good", {}, {})).toEqual({ count: "1" });
  });

  it("tells refusals of all kinds from silence", async () => {
    expect(await failureOf("refused")).toEqual(new RejectionError(7, "etcdserver: permission denied"));
    expect(await failureOf("certificate")).toMatchObject({ code: 2, message: expect.stringMatching(/^CommonName/) });
    expect(await failureOf("/quorate/v1/nosuch")).toMatchObject({ code: 12 });
    expect(await failureOf("proxy")).toBeInstanceOf(NoResponseError);
    expect(await failureOf("silence")).toBeInstanceOf(NoResponseError);
  });
});

describe("streamMember", () => {
  it("gives one message after the other, and throws what ends them", async () => {
    const seen: unknown[] = [];
    const read = async (): Promise<void> => {
      for await (const message of streamMember(origin, "lines", [{}], {})) seen.push(message);
    };
    await expect(read()).rejects.toEqual(new RejectionError(14, "gone"));
    expect(seen).toEqual([{ a: 1 }, { a: 2 }]);
  });
});
