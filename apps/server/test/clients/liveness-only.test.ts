import { createClient } from "@quorate/client";
import { Code, createListener, Metadata, systemPorts } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { livenessOnly } from "../../src/clients/liveness-only.js";

it("refuses Quorate's client with the status that version 0.5 retries, and is then down for it", async () => {
  const listener = createListener({ probes: livenessOnly(), accepts: "http1Only" }, systemPorts());
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  await using client = createClient({ endpoints: `127.0.0.1:${port}`, attemptsMax: 1 });
  await expect(client.text.put("a", "1")).rejects.toMatchObject({
    status: Code.Unavailable,
    message: "there is no connection available",
    mayHaveRun: false,
  });
  await expect(client.text.put("a", "1")).rejects.toMatchObject({ code: "client/unreachable", mayHaveRun: false });
});

it.each([{ "user-agent": "grpc-node-js/1.14.0" }, { "user-agent": "grpc-go/1.71.0", "client-api-version": "3.6" }])(
  "leaves %j to the retry of its gRPC library",
  (fields) => {
    expect(livenessOnly().statusOfOtherCall?.(new Metadata(Object.entries(fields)))).toBeUndefined();
  },
);
