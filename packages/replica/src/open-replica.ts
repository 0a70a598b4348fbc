import { checkNodeVersion } from "@quorate/common";
import { type ReplicaOptions, type Settings, resolveSettings } from "./options.js";
import { type ReplicaPorts, withDefaults } from "./ports.js";
import type { Replica } from "./replica.js";
import { ReplicaError } from "./replica-error.js";
import { RunningReplica } from "./running-replica.js";
import type { Context } from "./context.js";
import { type RestartState, Storage } from "./storage.js";
import { listen, lock, SnapshotDisk } from "./system.js";
import { type Operation, traceCall } from "./tracing.js";

/**
 * Starts one member. It resolves when the machine has been restored from the directory, without waiting for the other
 * members; requests wait for them.
 * @throws ReplicaError, after releasing whatever it had opened.
 */
export function openReplica<Command, Result, State>(
  options: ReplicaOptions<Command, Result, State>,
  ports: Partial<ReplicaPorts> = {},
): Promise<Replica<Command, Result>> {
  return withResources("replica.open", options, ports, async ({ parts, restart, release, onFatal }) => {
    const replica = new RunningReplica<Command, Result>(parts, restart, release);
    onFatal((error) => replica.fail(error));
    await replica.start();
    return replica;
  });
}

type Resources = Readonly<{
  /** The settings, ports and storage from which the caller builds the replica's `Context`. */
  parts: Omit<Context, "warn" | "fail">;
  restart: RestartState;
  /** Closes the storage and the listener, and unlocks the directory. */
  release(): Promise<void>;
  /** Sets the handler for a failure of the log. */
  onFatal(handler: (error: Error) => void): void;
}>;

/** Opens a member's directory and listener. They are released if `use` fails; otherwise `use` owns them. */
export async function withResources<Value>(
  operation: Operation,
  options: ReplicaOptions<unknown, unknown, unknown>,
  ports: Partial<ReplicaPorts>,
  use: (resources: Resources) => Promise<Value>,
): Promise<Value> {
  checkNodeVersion("@quorate/replica");
  const settings = resolveSettings(options);
  const system = withDefaults(ports);
  return traceCall(system.tracer, { operation, member: settings.name }, () => openResources(settings, system, use));
}

async function openResources<Value>(
  settings: Settings,
  system: ReplicaPorts,
  use: (resources: Resources) => Promise<Value>,
): Promise<Value> {
  await checkInitialState(settings);
  // The functions that close what has been opened so far. They run in reverse order.
  const opened: (() => unknown)[] = [];
  const release = async (): Promise<void> => {
    for (const close of opened.splice(0).reverse()) await close();
  };
  try {
    if (system.disk === undefined) opened.push((await lock(settings.directory, system)).release);
    let { network } = system;
    if (network === undefined) {
      const listening = await listen(settings, system);
      opened.push(listening.stop);
      network = listening.network;
    }
    const all = { ...system, network, disk: system.disk ?? new SnapshotDisk() };
    const failed = Promise.withResolvers<never>();
    failed.promise.catch(() => {});
    let handleFatal: (error: Error) => void = failed.reject;
    const fatal = (error: Error): void => handleFatal(error);
    const { storage, restart } = await Storage.open(settings, { ...all, fatal }, system.disk === undefined);
    opened.push(() => storage.close());
    // Nothing may be sent before the new epoch, which distinguishes this start from earlier ones, is on disk.
    await Promise.race([storage.sync(), failed.promise]);
    const onFatal: Resources["onFatal"] = (handler) => {
      handleFatal = handler;
    };
    return await use({ parts: { settings, ports: all, storage }, restart, release, onFatal });
  } catch (cause) {
    await release();
    if (cause instanceof ReplicaError) throw cause;
    throw new ReplicaError("replica/failed", `cannot open ${settings.directory}`, { cause });
  }
}

/** Fails at startup, instead of at the first snapshot, if the state cannot be encoded. */
async function checkInitialState({ machine }: Settings): Promise<void> {
  try {
    for await (const _ of machine.records()) break;
  } catch (cause) {
    throw new ReplicaError("replica/invalid-argument", "cannot take a snapshot of the machine", { cause });
  }
}
