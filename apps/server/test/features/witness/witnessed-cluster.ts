import { type Logger, type MemberId, silentLogger } from "@quorate/common";
import { MemoryWitness } from "@quorate/core/test/memory-witness";
import { DiagnoseResponse, WitnessStatusResponse } from "@quorate/proto";
import { expect, onTestFinished } from "vitest";
import { ClusterHarness } from "../../support/cluster-harness.js";
import { m1, makeLeader } from "../integrity/support.js";

/** Two members, led by m1, with a witness in memory. */
export async function witnessedCluster(logger: Logger = silentLogger) {
  const store = new MemoryWitness();
  const { objects, cutOff } = store;
  const harness = await ClusterHarness.started({
    members: 2,
    logger: () => logger,
    ports: ({ member }) => ({ openWitness: () => store.open(member) }),
  });
  onTestFinished(() => harness.dispose());
  const { cluster } = harness;
  await cluster.until(() => harness.founders.every((id) => harness.member(id).state.mvcc.isConverted));
  await makeLeader(harness, m1);

  const respond = async (at: MemberId, method: string): Promise<Uint8Array> => {
    const call = harness.begin(at, method, {});
    await cluster.until(() => call.isOver);
    expect(call.status).toMatchObject({ code: 0 });
    return call.message as Uint8Array;
  };
  const add = async (): Promise<void> => {
    await harness.must(m1, "Witness/Add", { url: "s3://bucket/prefix" });
    await cluster.advance(1000);
  };
  await add();
  return {
    harness,
    cluster,
    store,
    cutOff,
    add,
    /** Writes the record after the first, as a copy of a member would. */
    appendRecord(fields: object): void {
      const [name = "", bytes = new Uint8Array(0)] = [...objects].find(([key]) => key.endsWith("0.json")) ?? [];
      const record = { ...JSON.parse(Buffer.from(bytes).toString()), number: 1, ...fields };
      objects.set(name.replace("0.json", "1.json"), Buffer.from(JSON.stringify(record)));
    },
    status: async (at = m1) => WitnessStatusResponse.decode(await respond(at, "Witness/Status")),
    diagnose: async (at = m1) => DiagnoseResponse.decode(await respond(at, "Insight/Diagnose")),
  };
}
