import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { AssertionError } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { BodyQueue } from "../../src/http/body-queue.js";
import { type HttpInfo, type RequestParts, runHandler, sendResponse, toRequest } from "../../src/http/http-handler.js";
import { SocketBacklog } from "../../src/http/socket-backlog.js";
import { buildRecorder, settle } from "../support/recorder.js";

function partsOf(info: Partial<HttpInfo> = {}, others: Partial<RequestParts> = {}): RequestParts {
  const given = { method: "GET", target: "/p", host: "h", isTls: false, ...info } as HttpInfo;
  return { info: given, headers: [], body: undefined, signal: new AbortController().signal, ...others };
}

describe("toRequest", () => {
  it.each<[Partial<HttpInfo>, string]>([
    [{ isTls: true }, "https://h/p"],
    [{ host: undefined }, "http://localhost/p"],
    [{ host: "a b" }, "http://localhost/p"],
    [{ host: "user@h" }, "http://localhost/p"],
    [{ host: ":password@h" }, "http://localhost/p"],
    [{ target: "*" }, "http://h/*"],
    [{ target: "http://other/q" }, "http://other/q"],
    [{ target: "no-url" }, "http://localhost/"],
  ])("gives %j the URL %s", (info, url) => {
    expect(toRequest(partsOf(info)).url).toBe(url);
  });

  it.each(["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "UNKNOWN"])("keeps the method %s", (method) => {
    const request = toRequest(
      partsOf({ method: method === "UNKNOWN" ? "TRACE" : method }, { body: new ReadableStream() }),
    );
    expect([request.method, request.body === null]).toEqual([method, method === "GET" || method === "HEAD"]);
  });

  it("joins cookies with semicolons, and other headers with commas", () => {
    const headers = [
      ["Cookie", "a"],
      ["x", "1"],
      ["COOKIE", "b"],
      ["X", "2"],
    ] as const;
    expect(Object.fromEntries(toRequest(partsOf({}, { headers })).headers)).toEqual({ cookie: "a; b", x: "1, 2" });
  });
});

it("answers a handler's error with 500, and logs it unless the client has gone", async () => {
  const { ports, lines } = buildRecorder();
  const fail = (error: unknown, parts = partsOf()) => runHandler(() => Promise.reject(error), parts, ports.logger);
  const response = await fail(new Error("secret"));
  expect([response.status, await response.text(), Object.fromEntries(response.headers)]).toEqual([
    500,
    "Internal Server Error\n",
    { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" },
  ]);
  await fail("late", partsOf({}, { signal: AbortSignal.abort() }));
  expect(lines).toEqual([
    ["error: http handler failed", { "url.path": "/p", error: expect.stringMatching(/^Error: secret\n/) }],
  ]);
  await expect(fail(new AssertionError("broken"))).rejects.toThrow("broken");
});

it.each([
  ["end", ["head 0", "end undefined"]],
  ["1 end", ["head 1", "end 1"]],
  ["1 2 end", ["head undefined", "write 1", "write 2", "end undefined"]],
  ["1 pause end", ["head undefined", "write 1", "end undefined"]],
  ["1 pause error", ["head undefined", "write 1", "abort"]],
  ["1 gone", ["cancelled"]],
  ["1 pause gone", ["head undefined", "write 1", "cancelled", "end undefined"]],
])("sends a body of '%s' as %j", async (steps, expected) => {
  const told: string[] = [];
  const note = (text: string) => void told.push(text);
  const client = new AbortController();
  let source!: ReadableStreamDefaultController;
  const body = new ReadableStream({
    start(controller) {
      source = controller;
    },
    cancel: () => note("cancelled"),
  });
  const sent = sendResponse(
    new Response(body),
    {
      writeHead: (_, __, length) => note(`head ${length}`),
      write: (chunk) => note(`write ${chunk}`),
      end: (last) => note(`end ${last}`),
      abort: () => note("abort"),
    },
    client.signal,
  );
  for (const step of steps.split(" ")) {
    if (step === "pause") await settle().then(settle);
    else if (step === "end") source.close();
    else if (step === "error") source.error(new Error("broken"));
    else if (step === "gone") client.abort();
    else source.enqueue(Uint8Array.of(Number(step)));
  }
  await sent;
  expect(told).toEqual(expected);
});

it.each([
  ["read 1 2 end 3 read read", ["wanted", "taken 1", "got 1", "taken 2", "got 2", "got end"]],
  ["end fail read", ["got end"]],
  ["1 end fail read", ["taken 1", "got broken"]],
  ["1 fail 2 end read", ["taken 1", "got broken"]],
  ["1 cancel 2 end fail read", ["taken 1", "taken 2", "got end"]],
])("tells the source of a body with '%s' what has been taken", async (steps, expected) => {
  const told: string[] = [];
  const queue = new BodyQueue({
    onDemand: () => told.push("wanted"),
    onConsumed: (bytes) => told.push(`taken ${bytes}`),
  });
  const reader = queue.stream.getReader();
  for (const step of steps.split(" ")) {
    if (step === "read") {
      const got = reader.read().then(
        ({ value }) => value?.length ?? "end",
        (error) => error.message,
      );
      void got.then((text) => told.push(`got ${text}`));
    } else if (step === "end") queue.end();
    else if (step === "fail") queue.fail(new Error("broken"));
    else if (step === "cancel") await reader.cancel();
    else queue.push(new Uint8Array(Number(step)));
    await settle();
  }
  expect(told).toEqual(expected);
});

it.each(["drain", "close"])("counts what waits in a socket twice, from its first stall until its %s", (event) => {
  const state = { nowMs: 1, bytes: 0 };
  const backlog = new SocketBacklog(
    () => state.nowMs++,
    (bytes) => (state.bytes += bytes),
  );
  const socket = new EventEmitter() as Socket;
  for (const writableLength of [1, 10, 30])
    backlog.recordWrite(Object.assign(socket, { writableLength, writableNeedDrain: writableLength > 1 }));
  expect([state.bytes, [...backlog.all]]).toEqual([60, [{ socket, queuedBytes: 60, stalledSinceMs: 1 }]]);
  socket.emit(event);
  backlog.remove(socket);
  expect([state.bytes, [...backlog.all], socket.eventNames()]).toEqual([0, [], []]);
});
