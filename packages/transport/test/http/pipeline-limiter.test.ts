import { connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { createListener } from "../../src/index.js";
import type { HttpCall } from "../../src/http/http-call.js";
import { realPorts } from "../support/ports.js";

it("reads pipelined requests no faster than it answers them", async () => {
  const count = 3000;
  const open: HttpCall[] = [];
  let openMax = 0;
  const handle = (call: HttpCall): boolean => {
    call.readBody({ chunk: () => true, end: () => open.push(call), fail: () => {} });
    return true;
  };
  const timer = setInterval(() => {
    openMax = Math.max(openMax, open.length);
    for (const call of open.splice(0)) call.answer(200, [], "!");
  }, 20);
  const httpCalls = { handle, upgrades: () => false, webSocketBytesMax: 0 };
  const listener = createListener({ http: () => new Response(), httpCalls }, realPorts());
  const socket = connect((await listener.listen({ host: "127.0.0.1", port: 0 })).port, "127.0.0.1");
  onTestFinished(() => {
    clearInterval(timer);
    return listener.stop({ graceMs: 0 });
  });
  socket.write(`POST / HTTP/1.1\r\nhost: x\r\ncontent-length: 500\r\n\r\n${"{}".padEnd(500)}`.repeat(count));
  let answered = 0;
  for await (const chunk of socket) {
    answered += String(chunk).split("!").length - 1;
    if (answered === count) break;
  }
  expect(answered).toBe(count);
  expect(openMax).toBeGreaterThanOrEqual(64);
  expect(openMax).toBeLessThan(400);
});
