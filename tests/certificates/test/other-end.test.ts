import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { connect } from "node:tls";
import { expect, it } from "vitest";
import { makeChain, ordinary } from "../src/chains.js";
import { presentingContext, serveOnce } from "../src/other-end.js";

it("takes its verdict from its own client, although another connects first", async () => {
  const { port, hasData, onlyFor } = await serveOnce(presentingContext(makeChain(ordinary)));
  const stray = connectTcp(port, "127.0.0.1").end().resume();
  await onlyFor(async () => {
    await once(stray, "close");
    const socket = connect({ socket: connectTcp(port, "127.0.0.1"), rejectUnauthorized: false });
    socket
      .on("error", () => {})
      .end("request")
      .resume();
  });
  expect(await hasData).toBe(true);
});
