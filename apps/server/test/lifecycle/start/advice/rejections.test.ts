// Does what each refusal of a start says, and expects a healthy cluster.
import { until } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import {
  etcdBinary,
  expectHealthy,
  type Host,
  type Hosts,
  hasEtcd,
  hasNamespaces,
  launchHosts,
  prepareHosts,
  startAll,
} from "../site.js";
import { dataRows, losses, wayOut } from "./data-rows.js";
import { conversionRows, etcdJoinRows, fullConversionRow } from "./etcd-rows.js";
import { follow, stepsOf } from "./follow.js";
import { confinedRows, hostRows } from "./host-rows.js";
import { fullDiskRow, newMemberRows } from "./new-member-rows.js";
import { runRow } from "./row.js";

/** A new cluster would refuse membership changes for five seconds. The rows over lost data keep that check. */
const quick = ["--strict-reconfig-check=false", "--bcrypt-cost=4"];
const canConfine = hasNamespaces();

function untilVersioned({ clientUrl }: Host): Promise<unknown> {
  const version = async () => (await fetch(`${clientUrl}/version`)).text();
  return until("the cluster version", async () => /"etcdcluster":"3\.[4-9]/.test(await version()));
}

async function launchOthers(size: number, binary?: string): Promise<Hosts> {
  const hosts = await prepareHosts(size);
  const others = hosts.toSpliced(1, 1);
  for (const host of others) host.binary = binary;
  await startAll(others, ...quick, `--initial-cluster=${others.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`);
  await hosts[0].put("red");
  await Promise.all(others.map(untilVersioned));
  return hosts;
}

describe.each([
  { others: "have a quorum", size: 3 },
  { others: "have none", size: 2 },
])("while the other members $others", ({ size }) => {
  it("each loss of data has the same advice, which works", async () => {
    const hosts = await launchHosts(size);
    const [, host] = hosts;
    for (let writes = 0; writes < 10; writes++) await host.put("red");
    await host.stop();
    const [reset, procedures] = [host.copy(), new Map<string, string>()];
    for (const { error, words, flags = [], cause } of losses) {
      reset();
      await cause(host);
      const rejection = await host.rejection(...flags);
      expect.soft(rejection.error).toContain(error);
      for (const part of words) expect.soft(rejection.advice).toContain(part);
      procedures.set(
        stepsOf(rejection.advice, wayOut(size > 2), host)
          .map(({ text }) => text)
          .join(),
        rejection.advice,
      );
    }
    expect([...procedures.keys()]).toHaveLength(1);
    for (const advice of procedures.values()) await follow(advice, wayOut(size > 2), host);
    await expectHealthy(hosts);
  });

  it.for([
    { subject: "a member's data", rows: dataRows },
    { subject: "files and ports", rows: hostRows },
    { subject: "permissions, mounts and addresses", rows: confinedRows },
  ])("the advice about $subject works", async ({ rows }, { skip }) => {
    skip(rows === confinedRows && !canConfine, "needs user namespaces");
    const hosts = await launchHosts(size);
    for (const row of rows) await runRow(row, hosts);
  });

  it.for([...newMemberRows, fullDiskRow])("a new member's advice for $error works", async (row, { skip }) => {
    skip(row === fullDiskRow && !canConfine, "needs user namespaces");
    await runRow(row, await launchOthers(size));
  });

  // `.ci/run tools` installs it.
  describe.skipIf(!hasEtcd())("and run etcd (needs etcd)", () => {
    it.for([...conversionRows, fullConversionRow])("a conversion's advice for $error works", async (row, { skip }) => {
      skip(row === fullConversionRow && !canConfine, "needs user namespaces");
      const hosts = await launchHosts(size, etcdBinary, ...quick);
      await Promise.all(hosts.map(untilVersioned));
      await runRow(row, hosts);
    });

    it.for(etcdJoinRows)("a new member's advice for $error works", async (row) => {
      await runRow(row, await launchOthers(size, etcdBinary));
    });
  });
});
