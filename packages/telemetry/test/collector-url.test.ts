import { describe, expect, it } from "vitest";
import { parseCollector, prepareCollectorUrl } from "../src/collector-url.js";

const placeOf = (address: string) => parseCollector(address, { isTls: false }).place;

describe("prepareCollectorUrl", () => {
  it.each([
    ["collector:1", "http://collector:1"],
    [":4317", "http://localhost:4317"],
    ["[10.0.0.1]:1", "http://10.0.0.1:1"],
    ["[::1]:1", "http://[::1]:1"],
    ["dns:///collector:1", "http://collector:1"],
    ["dns:collector:1", "http://collector:1"],
    ["dns:1", "http://dns:1"],
    ["grpc://collector:1", "http://collector:1"],
    ["http://collector", "http://collector:4317"],
    ["https://collector", "http://collector:443"],
    ["http://collector:80", "https://collector:80"],
    ["collector:1/v1/traces", "http://collector:1"],
    ["unix:/run/otel.sock", "unix:///run/otel.sock"],
  ])("turns %s into %s", (address, url) => {
    expect(prepareCollectorUrl(placeOf(address), {})).toBe(url);
  });

  it.each(["ann:secret@collector:1", "ftp://ann:secret@collector"])("rejects %s without its password", (address) => {
    expect(() => placeOf(address)).toThrow("ann:***@collector");
  });

  it("exempts a collector that Go reaches directly, and hands over the proxy of another", () => {
    const environment = { HTTPS_PROXY: "ann:p%40ss@proxy:3128" };
    prepareCollectorUrl(placeOf("localhost:4317"), environment);
    prepareCollectorUrl(placeOf("collector.test:4317"), environment);
    expect(environment).toMatchObject({
      grpc_proxy: "http://ann:p%40ss@proxy:3128",
      no_grpc_proxy: ".invalid,localhost",
    });
  });
});
