import { RangeRequest, RangeRequest_SortTarget } from "@quorate/proto";
import { ClientError, type HeldLease, type Leadership, type Lock } from "../../src/index.js";
import { type FaultyWorld, type Host, ignoreFailure, search, textOf } from "./faulty-world.js";

/** `isDisturbed`: a restore or an operator may have taken its key, and it learns that only with a delay. */
type Term = { readonly held: Leadership | Lock; readonly end: () => void; isDisturbed: boolean; restores: number };
type Candidate = { readonly host: Host; readonly name: string; term: Term | undefined };

const nameOf = (key: Uint8Array | undefined, revision: bigint | undefined) => `${textOf(key)}@${revision}`;

/** The oldest key of the queue. */
function head({ simulation }: FaultyWorld) {
  const range = { key: Buffer.from("boss/"), rangeEnd: Buffer.from("boss0") };
  return simulation.store.range(RangeRequest.create({ ...range, sortTarget: RangeRequest_SortTarget.CREATE })).kvs[0];
}

/** Follows the README: it catches the rejection of its call and listens to its own signal, but not to the lease. */
async function serveTerm(world: FaultyWorld, candidate: Candidate, lease: HeldLease): Promise<void> {
  const { client } = candidate.host;
  const { restores } = world;
  const call = world.pick([true, true, false])
    ? client.election("boss").campaign(lease, candidate.name)
    : client.lock("boss", { lease });
  const held = await call.catch((error: unknown) => {
    if (error instanceof ClientError && error.code === "client/lease-lost") world.count("a waiter loses its lease");
    throw error;
  });
  const ended = Promise.withResolvers<void>();
  held.signal.addEventListener("abort", () => ended.resolve());
  candidate.term = { held, end: ended.resolve, isDisturbed: false, restores };
  await ended.promise;
  candidate.term = undefined;
  if (lease.isLost) world.count("a leader loses its lease");
  else if (held.signal.aborted) world.count("a leader loses its key");
  try {
    await held[Symbol.asyncDispose]();
  } catch (error) {
    world.check(!lease.isLost, `leaving the block after the loss of the lease throws: ${error}`);
  }
}

async function keepCampaigning(world: FaultyWorld, candidate: Candidate): Promise<void> {
  for (;;) {
    try {
      await using lease = await candidate.host.client.leases.hold({ ttlSeconds: world.pick([3, 10, 30]) });
      while (!lease.isLost) await serveTerm(world, candidate, lease).catch(ignoreFailure);
    } catch (error) {
      if (error instanceof ClientError && error.code === "client/closed") return;
      ignoreFailure(error);
    }
  }
}

search(
  "only the leader's guarded writes commit, a former leader is told and survives, and one candidate leads in the end",
  ["a waiter loses its lease", "a leader loses its lease", "a leader loses its key", "committed", "refused"],
  async (world) => {
    const candidates = ["ann", "bob", "cy"].map(
      (name): Candidate => ({ host: world.addHost(), name, term: undefined }),
    );
    for (const candidate of candidates) void keepCampaigning(world, candidate);
    let observed: string | undefined;
    void (async () => {
      for (const { client } = world.addHost(); ;) {
        try {
          for await (const { key, createRevision } of client.election("boss").observe())
            observed = `boss/${key}@${createRevision}`;
        } catch (error) {
          if (error instanceof ClientError && error.code === "client/closed") return;
          ignoreFailure(error);
        }
      }
    })();
    const headName = () => nameOf(head(world)?.key, head(world)?.createRevision);
    const isHead = ({ held }: Term) => nameOf(held.key, held.revision) === headName();
    world.listen(([event]) => {
      if (textOf(event?.kv?.key) !== "report") return;
      world.count("committed");
      world.check(textOf(event?.kv?.value) === headName(), `${textOf(event?.kv?.value)} wrote under ${headName()}`);
    });
    /** Each candidate's latest term, which goes on writing after its end. */
    const writers = new Map<Candidate, Term>();
    let deletedMs = Number.NEGATIVE_INFINITY;

    await world.runFaults(() => {
      for (const candidate of candidates) {
        const { term, host, name } = candidate;
        if (term !== undefined) {
          // A deletion may also have hit a call whose response was still on its way.
          term.isDisturbed ||=
            term.restores !== world.restores ||
            (!writers.values().some((one) => one === term) && world.nowMs - deletedMs < 60_000);
          writers.set(candidate, term);
          if (!term.isDisturbed && !world.isPaused(host)) world.check(isHead(term), `${name} leads without its key`);
        }
        const lock = writers.get(candidate)?.held;
        if (lock === undefined) continue;
        const { client } = host;
        client
          .transact((view) => view.put(client.text, "report", nameOf(lock.key, lock.revision)), { lock })
          .catch((error: unknown) => {
            if (error instanceof ClientError && error.code === "client/lock-lost") world.count("refused");
            ignoreFailure(error);
          });
      }
      const action = world.pick(["resign", "resign", "delete", "none", "none", "none", "none", "none"]);
      if (action === "resign") for (const { term } of candidates) term?.end();
      const key = head(world)?.key;
      if (action !== "delete" || key === undefined) return;
      for (const { term } of candidates) if (term !== undefined) term.isDisturbed = true;
      deletedMs = world.nowMs;
      world.simulation.store.deleteRange({ key });
    });

    await world.settle();
    const leaders = new Set<string>();
    for (const _turn of candidates) {
      const leading = candidates.filter(({ term }) => term !== undefined);
      world.check(leading.length === 1, `${leading.length} candidates lead after the faults`);
      world.check(observed === headName(), `the observer sees ${observed}, not ${headName()}`);
      for (const { term, name } of leading) {
        world.check(isHead(term as Term), `${name} leads, but ${headName()} is first`);
        leaders.add(name);
        term?.end();
      }
      await world.simulation.sleep(1_000);
    }
    world.check(leaders.size === candidates.length, `only ${[...leaders]} got a turn`);
  },
);
