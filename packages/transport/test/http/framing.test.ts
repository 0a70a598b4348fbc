import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { HeadNormalizer } from "../../src/http/head-normalizer.js";
import { createListener, systemPorts } from "../../src/index.js";
import type { HttpCall } from "../../src/http/http-call.js";

/** Sends `request`, and returns all that arrives until the connection closes. */
async function exchange(request: string, { halfCloses } = { halfCloses: false }): Promise<string> {
  const handle = (call: HttpCall): boolean => {
    if (call.info.target === "/large") call.answer(200, [], "large ".repeat(20_000));
    if (call.info.target !== "/stream") return call.info.target === "/large";
    call.head(200, []);
    for (const message of ["one", "two", "three"]) call.write(message);
    call.end();
    return true;
  };
  const http = async (page: Request): Promise<Response> => {
    for (let turn = 0; turn < 5; turn++) await nextTurn();
    return new Response(`<${await page.text()}>`);
  };
  const httpCalls = { handle, upgrades: () => false, webSocketBytesMax: 0 };
  const listener = createListener({ http, httpCalls }, systemPorts());
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  const socket = connect((await listener.listen({ host: "127.0.0.1", port: 0 })).port, "127.0.0.1");
  socket.write(request);
  if (halfCloses) socket.end();
  return text(socket);
}

/** `$` marks the line ends of heads. */
const pipeline = [
  "GET / HTTP/1.1\r\nHost: a\r\n\r\n",
  "POST / HTTP/1.1$Host: a$Content-Length: 4$$a\n\nb",
  `POST / HTTP/1.1$Host: a$Content-Length:${" ".repeat(300)}${"0".repeat(300)}2$$\n\n`,
  "POST / HTTP/1.1$Host: a$Transfer-Encoding: chunked$$3;x=y\r\n\nc\n\r\n0\r\nA: b\r\n\r\n",
  "GET / HTTP/1.1\r\nHost: a$Connection: close\r\n$",
].join("");

it("serves heads with bare line feeds, and leaves their bodies unchanged", async () => {
  const responses = await exchange(pipeline.replaceAll("$", "\n"));
  expect(responses.match(/<[^>]*>/g)).toEqual(["<>", "<a\n\nb>", "<\n\n>", "<\nc\n>", "<>"]);
});

it("normalizes the same wherever the input is cut", () => {
  const input = Buffer.from(pipeline.replaceAll("$", "\n"));
  for (let size = 1; size <= input.length; size++) {
    const normalizer = new HeadNormalizer();
    let output = "";
    for (let at = 0; at < input.length; at += size)
      output += Buffer.concat(normalizer.normalize(input.subarray(at, at + size)));
    expect(output).toBe(pipeline.replaceAll("$", "\r\n"));
  }
});

it.each(["1\na\r\n0\r\n\r\n", "1\r\na\n0\r\n\r\n", "1;x\na\r\n0\r\n\r\n"])("refuses the chunks %j", async (body) => {
  const response = await exchange(`POST / HTTP/1.1\nHost: a\nConnection: close\nTransfer-Encoding: chunked\n\n${body}`);
  expect(response).toMatch(/^HTTP\/1.1 [45]00 /);
});

it("sends a page to a client that has closed its sending side", async () => {
  expect(await exchange("GET / HTTP/1.1\nHost: a\n\n", { halfCloses: true })).toContain("<>");
});

it("sends each write as a chunk of its own", async () => {
  const response = await exchange("GET /stream HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  expect(response).toContain("\r\n\r\n3\r\none\r\n3\r\ntwo\r\n5\r\nthree\r\n0\r\n\r\n");
});

it("answers a pipeline that exceeds both the bound on requests and Node's bound on unsent responses", async () => {
  const request = `GET /large HTTP/1.1\nHost: a\nPadding: ${"p".repeat(500)}\n\n`;
  const responses = await exchange(`${request.repeat(400)}GET / HTTP/1.0\n\n`);
  expect(responses.match(/HTTP\/1.1 200/g)).toHaveLength(401);
});
