// One member: a locked directory, a write-ahead log, a port for its peers, and the driver.
import { mkdirSync } from "node:fs";
import type { ClusterId, MemberId } from "@quorate/common";
import { createListener, createPeerNetwork, GrpcServices, peerListenerLimits, systemPorts } from "@quorate/transport";
import { lockDirectory, openWal } from "@quorate/wal";
import { Driver } from "./driver.ts";

export type Member = Awaited<ReturnType<typeof startMember>>;

export async function startMember(id: MemberId, voters: readonly MemberId[], directory: string) {
  mkdirSync(directory, { recursive: true });
  const lock = await lockDirectory(directory);
  const metadata = Buffer.from(`counter ${id}`);
  const { wal, recovered } = await openWal({ directory: `${directory}/wal`, thread: true, metadata });

  const ports = systemPorts();
  const version = { server: "1.0.0", minCluster: "1.0.0" };
  const network = createPeerNetwork({ self: id, cluster: 1n as ClusterId, version }, ports);
  const services = new GrpcServices();
  network.register(services);
  const driver = new Driver({ id, voters, recovered }, { wal, network });
  const listener = createListener({ services, limits: peerListenerLimits }, ports);
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });

  return {
    driver,
    network,
    address: { member: id, urls: [`http://127.0.0.1:${port}`] },
    async stop(): Promise<void> {
      driver.stop();
      await network.stop();
      await listener.stop({ graceMs: 0 });
      await wal.close();
      lock.release();
    },
  };
}
