import { expect, it, vi } from "vitest";
import { defaultPeerLimits } from "../../src/peers/peer-limits.js";
import { dialPeer, respondsToSmallProbe, openPeerClient, peerTarget } from "../../src/peers/peer-client.js";
import { isRefusedOrClosed } from "../../src/calls/lost-connection.js";
import { often, serveTcp } from "../support/loopback.js";
import { ManualClock } from "../support/manual-clock.js";

it.each([
  ["http", 80, 1],
  ["https", 443, 2],
])("finds the port and the fallback proxy of an %s peer", (scheme, port, proxyPort) => {
  vi.stubEnv("HTTP_PROXY", "http://proxy.invalid:1");
  vi.stubEnv("HTTPS_PROXY", "http://proxy.invalid:2");
  vi.stubEnv("NO_PROXY", "other.invalid");
  expect(peerTarget(`${scheme}://peer.invalid`, { context: () => ({ ca: [] }) })).toMatchObject({
    socketAddress: { host: "peer.invalid", port },
    route: { proxy: { host: "proxy.invalid", port: proxyPort }, isDirectFirst: true },
  });
});

it("takes the name and the checks of a TLS peer from its options, and no TLS for other schemes", () => {
  const [context, checkServer] = [() => ({ ca: [] }), () => undefined];
  expect(peerTarget("unixs://a:1", { context }).tls).toMatchObject({ serverName: "a", verifiesServer: true });
  const own = { serverName: "b", verifiesServer: false, checkServer };
  expect(peerTarget("HTTPS://a", { context, ...own }).tls).toMatchObject(own);
  expect(["unix://a:1", "http://a/https:"].map((url) => peerTarget(url, { context }))).toMatchObject([
    { tls: undefined, socketAddress: { path: "a:1" } },
    { tls: undefined, socketAddress: { port: 80 } },
  ]);
});

it.each([
  ["HTTP/1.1 400 Bad Request\r\n\r\n", /^frame too large: the peer URL responds in HTTP\/1.1 instead of HTTP\/2/, 0],
  ["SSH-2.0-OpenSSH\r\n", /^frame too large$/, 0],
  ["", /^the connection to the server is lost$/, 1],
])("says why a peer that answers %j cannot be used", async (response, message, rejections) => {
  const { address } = await serveTcp((socket) => socket.once("data", () => socket.end(response)));
  const onRejected = vi.fn();
  const options = { tls: undefined, limits: defaultPeerLimits, onRejected };
  const client = openPeerClient(`http://${address}`, options, { clock: new ManualClock() });
  const request = { path: "/a/b", metadata: new Map(), message: Buffer.of(), timeoutMs: undefined, signal: undefined };
  expect(await client.call(request)).toMatchObject({ failure: { message: expect.stringMatching(message) } });
  expect(onRejected).toHaveBeenCalledTimes(rejections);
});

it.each([
  ["http", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"],
  ["https", "\x16\x03\x01\x00\x04\x01\x00\x00\x00"],
])("greets an %s peer, and closes each connection that it has tried", async (scheme, greeting) => {
  const heard: string[] = [];
  const { address, sockets } = await serveTcp((socket) =>
    socket.on("data", (bytes) => (heard.push(bytes.toString()) === 1 ? socket.write("hello") : socket.end())),
  );
  const [url, { signal }] = [`${scheme}://${address}`, new AbortController()];
  expect([await respondsToSmallProbe(url, signal), await respondsToSmallProbe(url, signal), heard]).toEqual([
    true,
    false,
    [greeting, greeting],
  ]);
  await dialPeer(url, signal);
  await expect.poll(() => sockets.map(({ closed }) => closed), often).toEqual([true, true, true]);
});

it("counts a closed port or connection as a rejection, and silence as none", () => {
  const codes = ["ECONNREFUSED", "ECONNRESET", "EPIPE", "ENOENT", "ETIMEDOUT"];
  const losses = codes.map((code) => ({ kind: "failed", error: Object.assign(new Error(), { code }) }) as const);
  expect([...losses, { kind: "late", afterMs: 1 } as const].map(isRefusedOrClosed)).toEqual([
    true,
    true,
    true,
    true,
    false,
    false,
  ]);
});
