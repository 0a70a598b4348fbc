import { fsync, openSync } from "node:fs";
import type { ClusterId } from "@quorate/common";
import { inheritOwner } from "@quorate/common/internal";
import {
  createListener,
  createPeerNetwork,
  type GrpcPeerNetwork,
  GrpcServices,
  peerListenerLimits,
} from "@quorate/transport";
import { type DirectoryLock, lockDirectory, WalError } from "@quorate/wal";
import { RealDisk, RealDiskFile } from "@quorate/wal/internal";
import type { Settings } from "./options.js";
import type { ReplicaPorts } from "./ports.js";
import { ReplicaError } from "./replica-error.js";
import { peerIdOf } from "./member-list.js";

/** The handshake values of all replicas, distinct from any Quorate server's. The real cluster ID is in each frame. */
const protocol = { cluster: 0x7265706c696361n as ClusterId, version: { server: "1.0.0", minCluster: "1.0.0" } };

/** The real file system, except that syncing a new file does not block the event loop. */
export class SnapshotDisk extends RealDisk {
  override open(path: string, mode: "create" | "read" | "write"): RealDiskFile {
    if (mode !== "create") return super.open(path, mode);
    const descriptor = openSync(path, "wx+", 0o600);
    inheritOwner(path);
    const file = new RealDiskFile(descriptor);
    file.sync = (done) => fsync(descriptor, (error) => done(error ?? undefined));
    return file;
  }
}

export async function lock(directory: string, ports: ReplicaPorts): Promise<DirectoryLock> {
  new RealDisk().makeDirectory(directory);
  try {
    return await lockDirectory(directory, ports, { wait: false });
  } catch (error) {
    if (!(error instanceof WalError) || error.fault.code !== "wal/locked") throw error;
    throw new ReplicaError("replica/directory-in-use", `another replica is using ${directory}`);
  }
}

export async function listen(
  { name, tls, listen: address }: Settings,
  { clock, random, logger, meter }: ReplicaPorts,
): Promise<{ network: GrpcPeerNetwork; stop(): Promise<void> }> {
  const ports = { clock, random, logger, meter };
  const network = createPeerNetwork({ self: peerIdOf(name), ...protocol, tls: tls && { context: tls } }, ports);
  // With `borrowsMessages`, a received message is a view into a reused buffer, so a handler must copy what it keeps.
  const services = new GrpcServices({ borrowsMessages: true });
  network.register(services);
  const listener = createListener(
    { services, limits: peerListenerLimits, ...(tls && { tls: { context: tls, clientCertificate: "verify" } }) },
    ports,
  );
  const stop = async (): Promise<void> => {
    await network.stop();
    await listener.stop({ graceMs: 0 });
  };
  try {
    await listener.listen(address);
  } catch (cause) {
    await stop();
    throw new ReplicaError("replica/listen-failed", `"${name}" cannot listen for its peers`, { cause });
  }
  return { network, stop };
}
