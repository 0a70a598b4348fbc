import { join } from "node:path";
import { type ClusterId, type MemberId, silentLogger } from "@quorate/common";
import { memberFilesOf } from "@quorate/datadir/internal";
import { describe, expect, it } from "vitest";
import type { HttpGet } from "../../../../src/lifecycle/start/cluster/remote-cluster.js";
import { guardRepeatedForce } from "../../../../src/lifecycle/start/cluster/repeated-force.js";
import { scratchDirectory } from "../../process/scratch.js";

const other = { id: 2n as MemberId, name: "b", peerURLs: ["http://b:2380"], clientURLs: [], isLearner: false };
const found = { cluster: 0xc1n as ClusterId, others: [other] };
const runningIn =
  (cluster: string): HttpGet =>
  async () => ({ body: '[{"id":2}]', header: () => cluster });
const down: HttpGet = () => Promise.reject(new Error("connection refused"));

function build() {
  const files = memberFilesOf(join(scratchDirectory(), "db"));
  return {
    force: (httpGet: HttpGet) => guardRepeatedForce(files, { logger: silentLogger, httpGet })(found),
    startAsUsual: () => files.write("forced", undefined),
  };
}

describe("guardRepeatedForce", () => {
  it("ignores a flag that was left on for as long as another member runs", async () => {
    const { force } = build();
    expect([await force(down), await force(runningIn("c1")), await force(runningIn("c1"))]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it("forces again when the other members are lost, or belong to another cluster", async () => {
    const { force } = build();
    expect([await force(down), await force(down), await force(runningIn("c2"))]).toEqual([true, true, true]);
  });

  it("obeys a flag that is given anew, whoever runs", async () => {
    const { force, startAsUsual } = build();
    expect(await force(runningIn("c1"))).toBe(true);
    await startAsUsual();
    expect(await force(runningIn("c1"))).toBe(true);
  });
});
