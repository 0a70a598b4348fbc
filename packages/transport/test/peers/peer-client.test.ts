import { expect, it, vi } from "vitest";
import { peerTarget } from "../../src/peers/peer-client.js";

it.each([
  ["http", 80, 1],
  ["https", 443, 2],
])("finds the port and the fallback proxy of an %s peer", (scheme, port, proxyPort) => {
  vi.stubEnv("HTTP_PROXY", "http://proxy.invalid:1");
  vi.stubEnv("HTTPS_PROXY", "http://proxy.invalid:2");
  vi.stubEnv("NO_PROXY", "other.invalid");
  expect(peerTarget(`${scheme}://peer.invalid`, { context: () => ({ ca: [] }) })).toMatchObject({
    place: { host: "peer.invalid", port },
    route: { proxy: { host: "proxy.invalid", port: proxyPort }, isDirectFirst: true },
  });
});
