import { newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { type LinkFault, SimulatedRandom } from "@quorate/testkit";
import { Metadata } from "@quorate/transport";
import type { ClusterHarness } from "./cluster-harness.js";
import type { PlainMessage } from "./plain.js";

export const rejection = { code: 14, message: "there is no connection available" };

/** What etcd's Go client sends. */
export const goMetadata = (...more: [string, string][]) =>
  Metadata.fromWire([["client-api-version", "3.7"], ["user-agent", "grpc-go/1.82.1"], ...more]);

/** A settled cluster whose links behave like TCP. */
export async function faulty(harness: ClusterHarness) {
  const { cluster } = harness;
  const ids = cluster.running;
  const random = new SimulatedRandom(7);
  const between = (one: MemberId, other: MemberId, fault: LinkFault) => {
    cluster.network.impair(one, other, fault);
    cluster.network.impair(other, one, fault);
  };
  const around = (id: MemberId, fault: LinkFault) => {
    for (const other of ids) if (other !== id) between(id, other, fault);
  };
  for (const id of ids) around(id, {});
  await cluster.advance(3000);
  const leader = await harness.led();
  const term = () => Math.max(...cluster.running.map((id) => harness.member(id).core.raftStatus().term));
  const firstTerm = term();
  const causeAt = (id: MemberId) => harness.member(id).api.state.service.cause;
  return {
    harness,
    cluster,
    leader,
    followers: ids.filter((id) => id !== leader) as [MemberId, MemberId, ...MemberId[]],
    between,
    around,
    causeAt,
    elections: () => term() - firstTerm,
    /** Writes at the leader five times a second. @returns the members that sent clients away meanwhile. */
    async load(forMs: number, bytes = 1000) {
      const refusing = new Set<MemberId>();
      for (let ms = 0; ms < forMs; ms += 100) {
        const value = Buffer.from(random.bytes(bytes)).toString("hex");
        if (ms % 200 === 0) harness.begin(harness.leader ?? leader, "KV/Put", { key: "load", value });
        await cluster.advance(100);
        for (const id of cluster.running) if (causeAt(id) !== "none") refusing.add(id);
      }
      return [...refusing];
    },
    /** A Go client with one endpoint. */
    pinnedTo(at: MemberId) {
      const connection = newConnection();
      return async (method: string, request: PlainMessage, deadlineMs?: number) => {
        for (let attempts = 1; ; attempts++) {
          const call = harness.begin(at, method, request, { connection, deadlineMs, metadata: goMetadata() });
          if (call.status?.message !== rejection.message || attempts === 100) return { call, attempts };
          await cluster.advance(25);
        }
      };
    },
  };
}
