import { describe, expect, it } from "vitest";
import { connectionLimits } from "../../../src/serving/listen/connection-limits.js";

const ports = { clients: 1, peers: 1, metrics: 0 };
const sizes = (filesMax: number): number[] => {
  const { clients, peers } = connectionLimits(filesMax, ports);
  return [clients.size.max, peers.size.max];
};

describe("connectionLimits", () => {
  for (const filesMax of [256, 1024, 20_000, 65_536]) {
    it(`leaves a member that may open ${filesMax} files the ones that it needs itself`, () => {
      const [clients = 0, others = 0] = sizes(filesMax);
      expect(filesMax - clients - others).toBeGreaterThanOrEqual(96);
      expect(clients).toBeGreaterThanOrEqual(filesMax / 2);
    });
  }

  it("leaves front threads the files that they need", () => {
    expect(connectionLimits(1024, ports, 4).clients.size).toMatchObject({ max: 746 - 64, reserved: 0 });
  });

  it("gives each kind of port its own limit, and each of several ports a reserve within it", () => {
    expect(connectionLimits(1024, { clients: 2, peers: 1, metrics: 2 })).toMatchObject({
      clients: { size: { max: 746 - 32 - 2 * 45, reserved: 45 } },
      peers: { size: { max: 128, reserved: 0 } },
      metrics: { size: { max: 32 - 2 * 2, reserved: 2 } },
    });
  });

  it("takes no more than a listener does, however many files there may be", () => {
    expect(sizes(10_000_000)).toEqual([100_000, 1000]);
    expect(sizes(0)).toEqual([100_000, 100_000]);
  });

  it("says where the limit comes from", () => {
    expect(connectionLimits(1024, ports).clients.refusal).toBe(
      "too many connections: no more than 746 may be open (this process may open 1024 files: LimitNOFILE= of its unit, or ulimit -n, can allow more)",
    );
  });
});
