import { once } from "node:events";
import { expect, it, vi } from "vitest";
import { ClientError, type Leadership } from "../../src/index.js";
import { errorOf } from "../build.js";
import { Simulation } from "../fake/simulation.js";

function simulate(body: (simulation: Simulation) => Promise<void>): Promise<void> {
  const simulation = new Simulation();
  return simulation.run(body(simulation));
}

it.each(["an outage", "a revocation", "a deletion"])("leads again after %s, when its work has ended", (cause) =>
  simulate(async (simulation) => {
    await using client = simulation.client();
    const election = client.election("boss");
    const steps: string[] = [];
    const work = async ({ signal, revision }: Leadership) => {
      if (steps.push("begin") > 1) return revision;
      await once(signal, "abort");
      await simulation.sleep(1_000);
      steps.push("end");
      return 0n;
    };
    const leading = election.lead("ann", work, { ttlSeconds: 8 });
    await simulation.sleep(500);
    const first = await election.leader();
    const { fateOf } = simulation;
    if (cause === "an outage") simulation.fateOf = () => "drop";
    else if (cause === "a revocation") simulation.store.revoke(first?.lease ?? 0n);
    else await client.text.delete(`boss/${first?.key}`);
    await simulation.sleep(60_000);
    simulation.fateOf = fateOf;
    expect(await leading).toBeGreaterThan(first?.createRevision as bigint);
    expect(steps).toEqual(["begin", "end", "begin"]);
    expect(await election.leader()).toBeUndefined();
  }),
);

it("keeps the lead after an abort until its work has ended", () =>
  simulate(async (simulation) => {
    await using client = simulation.client();
    const election = client.election("boss");
    const stop = new AbortController();
    const steps: string[] = [];
    const work = async ({ signal }: Leadership) => {
      await once(signal, "abort");
      await simulation.sleep(30_000);
      steps.push("ann ends");
    };
    const ann = errorOf(election.lead("ann", work, { signal: stop.signal }));
    await simulation.sleep(500);
    const bob = election.lead("bob", () => steps.push("bob begins"));
    stop.abort();
    await bob;
    expect(await ann).toMatchObject({ code: "client/aborted" });
    expect(steps).toEqual(["ann ends", "bob begins"]);
  }));

it("resigns and passes on an error of its work, also one about another lock", () =>
  simulate(async (simulation) => {
    await using client = simulation.client();
    const election = client.election("boss");
    const lock = await client.lock("other");
    await lock.release();
    const work = () => client.transact((view) => view.put(client.text, "report", "ann"), { lock });
    expect(await errorOf(election.lead("ann", work))).toMatchObject({ code: "client/lock-lost" });
    expect(await election.leader()).toBeUndefined();
  }));

it("campaigns again if a write learns of the loss first", () =>
  simulate(async (simulation) => {
    await using client = simulation.client();
    let terms = 0;
    await client.election("boss").lead("ann", async (leadership) => {
      if (++terms === 1) await leadership.resign();
      await leadership.proclaim("still ann");
    });
    expect(terms).toBe(2);
  }));

it("does not repeat a mistake", () =>
  simulate(async (simulation) => {
    await using client = simulation.client();
    const leading = client.election("boss").lead("ann", () => {}, { ttlSeconds: Number.NaN });
    expect(await errorOf(leading)).toMatchObject({ code: "client/bad-option" });
  }));

it("waits for a busy member, but not with a value that gRPC refuses", () =>
  simulate(async (simulation) => {
    await using client = simulation.client();
    const election = client.election("boss");
    const refusal = (message: string) => new ClientError({ code: "etcd/resource-exhausted", message });
    const tooLarge = refusal("grpc: received message larger than max (5000081 vs. 2097152)");
    vi.spyOn(election, "campaign").mockRejectedValueOnce(refusal("try again later")).mockRejectedValue(tooLarge);
    expect(await errorOf(election.lead("ann", () => {}))).toBe(tooLarge);
  }));
