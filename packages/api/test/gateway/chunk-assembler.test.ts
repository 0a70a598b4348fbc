import type { HttpInfo } from "@quorate/transport/internal";
import { expect, it, vi } from "vitest";
import { ChunkAssembler } from "../../src/gateway/chunk-assembler.js";
import { FakeHttpCall } from "./fake-http-call.js";

it.each<[string, number, Partial<HttpInfo>, string[]]>([
  ["one chunk within the budget", 6, {}, ["abcdef\n"]],
  ["several chunks beyond it", 3, {}, ["abcd", "ef", "\n"]],
  ["its parts over HTTP/2", 6, { protocol: "HTTP/2" }, ["ab", "cd", "ef", "\n"]],
  ["its parts over a WebSocket", 6, { isWebSocket: true }, ["ab", "cd", "ef", "\n"]],
])("each message is sent as %s", (_, freeBytes, info, expected) => {
  const http = new FakeHttpCall("/v3/watch", {}, info);
  const write = vi.spyOn(http, "write");
  const budget = { freeBytes };
  const chunks = new ChunkAssembler(http, budget);
  for (const text of "ab,cd,ef,\n,ab,cd,ef,\n".split(",")) chunks.write(text, { isPart: text !== "\n" });
  expect(write.mock.calls.flat().filter((value) => typeof value === "string")).toEqual([...expected, ...expected]);
  expect(budget).toEqual({ freeBytes });
});

it("holds nothing of a response that waits behind another one", () => {
  const http = Object.assign(new FakeHttpCall("/v3/kv/range"), { isQueued: true });
  new ChunkAssembler(http, { freeBytes: 6 }).write("ab", { isPart: true });
  expect(http.body).toBe("ab");
});
