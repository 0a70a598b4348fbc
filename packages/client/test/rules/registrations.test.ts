import { RangeRequest } from "@quorate/proto";
import { ClientError, type Registration } from "../../src/index.js";
import { type Host, ignoreFailure, search, textOf } from "./faulty-world.js";

/** One process that registers the shared key. Its values are `NUMBER:SERIAL`. */
type Instance = {
  readonly host: Host;
  registration?: Registration<string>;
  /** The value of its last successful call. */
  value: string;
  isReleased: boolean;
  /** The instances whose key its first write has replaced, with the number of restores before that. */
  readonly replaced: Map<number, number>;
};

const ownerOf = (value: Uint8Array | undefined) => Number.parseInt(textOf(value), 10);

search(
  "only a registration's first write takes the key from another owner, and one owner has it in the end",
  ["a successor", "a replaced instance loses its lease", "a refused update", "a return"],
  async (world) => {
    const instances: Instance[] = [];
    const active = () => instances.filter(({ registration, isReleased }) => registration !== undefined && !isReleased);
    const stored = () => world.simulation.store.range(RangeRequest.create({ key: Buffer.from("db") })).kvs[0];
    const start = async () => {
      const value = `${instances.length}:0`;
      const instance: Instance = { host: world.addHost(), value, isReleased: false, replaced: new Map() };
      instances.push(instance);
      const ttlSeconds = world.pick([3, 10, 30]);
      instance.registration = await instance.host.client.text.register("db", value, { ttlSeconds });
      instance.registration.on("registered", () => world.count("a return"));
    };
    world.listen(([event]) => {
      if (event?.prevKv === undefined || event.kv?.version === 0n || textOf(event.kv?.key) !== "db") return;
      const [writer, owner] = [ownerOf(event.kv?.value), ownerOf(event.prevKv.value)];
      if (writer === owner) return;
      const { registration, replaced } = instances[writer] as Instance;
      if (registration === undefined) {
        replaced.set(owner, world.restores);
        return world.count("a successor");
      }
      // A restore can undo the first write, which is then repeated.
      const isRepeated = (replaced.get(owner) ?? world.restores) < world.restores;
      world.check(isRepeated, `instance ${writer} overwrote the key of instance ${owner}`);
    });
    let serial = 0;
    const update = async (instance: Instance) => {
      const value = `${instances.indexOf(instance)}:${++serial}`;
      await instance.registration?.update(value).catch((error: unknown) => {
        if (error instanceof ClientError && error.code === "client/conflict") world.count("a refused update");
        throw error;
      });
      instance.value = value;
    };

    await start().catch(ignoreFailure);
    await world.runFaults(() => {
      for (const { host, registration } of active())
        if (!registration?.isRegistered && host.pausedUntilMs > world.nowMs + 30_000)
          world.count("a replaced instance loses its lease");
      const action = world.pick(["start", "update", "update", "update", "release", "delete", "none", "none"]);
      const instance: Instance | undefined = world.pick(active());
      if (action === "start" && active().length < 3) start().catch(ignoreFailure);
      if (action === "delete") world.simulation.store.deleteRange({ key: Buffer.from("db") });
      if (instance === undefined) return;
      if (action === "update") update(instance).catch(ignoreFailure);
      if (action !== "release" || active().length < 2) return;
      instance.isReleased = true;
      instance.registration?.release().catch(ignoreFailure);
    });

    await world.settle();
    // Each release lets another instance return, with its last value.
    for (let left = active().length; left > 0; left -= 1) {
      const owners = active().filter(({ registration }) => registration?.isRegistered);
      const values = owners.map(({ value }) => value).join();
      world.check(
        values === textOf(stored()?.value),
        `"${values}" is registered, and "${textOf(stored()?.value)}" stored`,
      );
      world.check(owners.length === 1, `${owners.length} of ${left} instances are registered`);
      for (const owner of owners) {
        owner.isReleased = true;
        await owner.registration?.release();
      }
      await world.simulation.sleep(2_000);
    }
    world.check(stored() === undefined, "the key outlives all registrations");
  },
);
