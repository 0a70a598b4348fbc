import { expect, it } from "vitest";
import { explainResponseLimit, requireMemory, responseBytesMax } from "../../src/frame/shared-container.js";
import { isMemberName } from "../../src/process/spare-memory.js";

const withSpare = (mebibytes: number) => ({ spareBytes: () => mebibytes * 2 ** 20 }) as never;

it("refuses a command only if it does not fit beside the member", () => {
  expect(() => requireMemory(withSpare(20), 20 * 2 ** 20)).not.toThrow();
  expect(() => requireMemory(withSpare(17), 20 * 2 ** 20)).toThrow("needs 3 MiB more");
});

it("names the container only if that has limited a response", () => {
  const message = "grpc: received message larger than max (9000000 vs. 5242880)";
  expect([1, 40, Infinity].map((spare) => responseBytesMax(withSpare(spare)) / 2 ** 20)).toEqual([2, 5, Infinity]);
  expect(explainResponseLimit(withSpare(40), message)).toContain("does not fit beside the member");
  expect(explainResponseLimit(withSpare(Infinity), message)).toBe("");
});

it("does not take a backup script or another tool for a member", () => {
  const members = ["etcd\n", "quorate\n", "etcd-3.7\n", "quorate-linux-x\n"];
  const others = ["etcd-backup.sh\n", "quorate-restore\n", "etcdbrctl\n", "etcdctl-3.7\n", "quorateutl\n", ""];
  expect([...members, ...others].filter(isMemberName)).toEqual(members);
});
