import { type Client, prefix } from "@quorate/client";
import { Session, sessionClients, tlsTunnel } from "@quorate/tests-compat";
import { DataGenerator } from "@quorate/tests-data";
import { until } from "@quorate/tests-harness";
import type { PartitionedCluster } from "./partitioned-cluster.js";
import type { Observer, Outcome, Plan } from "./plan.js";
import { repeat } from "./repeat.js";

const places = { victim: "at the victim", bystander: "at a healthy member", all: "with all endpoints" } as const;
const claims = {
  lease: "keeps its lease",
  during: "receives events during the fault",
  after: "has every event after it",
};
/** What docs/availability.md promises with all endpoints, whatever etcd does. */
const promised: Readonly<Record<string, readonly string[]>> = {
  quorate: Object.values(claims),
  go: [claims.lease, claims.after],
};

type Running = Readonly<{ name: string; place: string; key: string; session: Session }>;

/** Starts each client at each place. It watches, and holds a lease of 30 s. */
export async function startSessions(
  stack: AsyncDisposableStack,
  store: PartitionedCluster,
  commands: Plan["commands"],
): Promise<Observer> {
  const { members, certificates } = store.cluster;
  const admin = stack.use(store.connect(store.bystander));
  const running: Running[] = [];
  for (const { name, lacksTls, takesOneEndpoint } of sessionClients) {
    const command = commands[name];
    if (command === undefined) continue;
    const known = {
      [places.victim]: [store.victim],
      [places.bystander]: [store.bystander],
      ...(!takesOneEndpoint && { [places.all]: members }),
    };
    for (const [place, chosen] of Object.entries(known)) {
      const urls = await Promise.all(chosen.map((one) => (lacksTls ? tlsTunnel(one, certificates.ca) : one.clientUrl)));
      const key = `app/held/${name} ${place}`;
      const session = new Session([...command, urls.join(), certificates.ca, key]);
      stack.defer(() => session.signal("SIGKILL"));
      running.push({ name, place, key, session });
      await until(
        () => `${key}: ${session.errors}`,
        () => admin.text.get(key),
      );
    }
  }
  return (healed) => observe(admin, running, healed);
}

async function observe(admin: Client, running: readonly Running[], healed: Promise<void>): Promise<Outcome[]> {
  const data = new DataGenerator(process.env.SEED ?? 1);
  const put = () =>
    until("a put", () => admin.bytes.put(Buffer.from(`app/events/${data.token(16)}`), data.value({ bytesMax: 2000 })));
  const [countsDuring] = await Promise.all([
    healed.then(() => running.map(({ session }) => session.events.length)),
    repeat(1000, healed, put),
  ]);
  const { entries } = await admin.bytes.read(prefix(Buffer.from("app/events/")));
  const expected = entries
    .toSorted((a, b) => Number(a.modRevision - b.modRevision))
    .map(({ modRevision, value }) => `${modRevision} ${value.length}`);
  const haveAll = () => running.every(({ session }) => session.events.length >= expected.length);
  // The outcomes name those that do not.
  await until("all events", haveAll, { withinMs: 30_000 }).catch(() => {});
  const held = (await admin.text.read(prefix("app/held/"))).entries.map(({ key }) => key);
  return running.flatMap(({ name, place, key, session }, index) =>
    Object.entries({
      [claims.lease]: held.includes(key),
      [claims.during]: (countsDuring[index] ?? 0) > expected.length / 2,
      [claims.after]: session.events.join() === expected.join(),
    }).map(([claim, holds]) => ({
      claim: `${name} ${place} ${claim}`,
      violation: holds ? undefined : `no. ${session.errors.replaceAll("\n", " ")}`,
      excusedBy: comparablePlaces(name, place, claim).map((other) => `${name} ${other} ${claim}`),
    })),
  );
}

function comparablePlaces(name: string, place: string, claim: string): string[] {
  if (place !== places.all) return [place];
  // Chance decides whether a client with all endpoints uses the victim.
  return promised[name]?.includes(claim) ? [] : [place, places.victim];
}
