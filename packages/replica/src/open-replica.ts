import { checkNodeVersion } from "@quorate/common";
import { type ReplicaOptions, type Settings, settingsOf } from "./options.js";
import { type ReplicaPorts, withDefaults } from "./ports.js";
import type { Replica } from "./replica.js";
import { ReplicaError } from "./replica-error.js";
import { RunningReplica } from "./running-replica.js";
import { Storage } from "./storage.js";
import { listen, lock, SnapshotDisk } from "./system.js";

/**
 * Starts one member. It resolves when the machine has been restored from the directory, without waiting for the other
 * members; requests wait for them.
 * @throws ReplicaError, after releasing whatever it had opened.
 */
export async function openReplica<Command, Result, State>(
  options: ReplicaOptions<Command, Result, State>,
  ports: Partial<ReplicaPorts> = {},
): Promise<Replica<Command, Result>> {
  checkNodeVersion("@quorate/replica");
  const settings = settingsOf(options);
  const system = withDefaults(ports);
  await checkInitialState(settings);
  const opened: (() => unknown)[] = [];
  const release = async (): Promise<void> => {
    for (const close of opened.splice(0).reverse()) await close();
  };
  try {
    if (system.disk === undefined) opened.push((await lock(settings.directory, system)).release);
    let { network } = system;
    let flush: (() => void) | undefined;
    if (network === undefined) {
      const listening = await listen(settings, system);
      opened.push(listening.stop);
      network = listening.network;
      flush = () => listening.network.flush();
    }
    const all = { ...system, network, disk: system.disk ?? new SnapshotDisk() };
    const failed = Promise.withResolvers<never>();
    failed.promise.catch(() => {});
    let replica: RunningReplica<Command, Result> | undefined;
    const fatal = (error: Error): void => (replica === undefined ? failed.reject(error) : replica.fail(error));
    const { storage, restart } = await Storage.open(settings, { ...all, flush, fatal }, system.disk === undefined);
    opened.push(() => storage.close());
    // Nothing may be sent before this run's epoch is on disk.
    await Promise.race([storage.sync(), failed.promise]);
    replica = new RunningReplica({ settings, ports: all, storage }, restart, release);
    await replica.start();
    return replica;
  } catch (cause) {
    await release();
    if (cause instanceof ReplicaError) throw cause;
    throw new ReplicaError("replica/failed", `cannot open ${settings.directory}`, { cause });
  }
}

/** Finds a state that cannot be encoded now, and not at the first snapshot. */
async function checkInitialState({ machine }: Settings): Promise<void> {
  try {
    for await (const _ of machine.records()) break;
  } catch (cause) {
    throw new ReplicaError("replica/invalid-argument", "cannot take a snapshot of the machine", { cause });
  }
}
