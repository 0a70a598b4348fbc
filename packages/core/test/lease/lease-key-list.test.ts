import type { LeaseId, Revision } from "@quorate/common";
import type { Change } from "@quorate/mvcc";
import { KeyValue, LeaseTimeToLiveResponse } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, it } from "vitest";
import { LeaseKeyList } from "../../src/lease/lease-key-list.js";

const bytesOf = (text: string): Buffer => Buffer.from(text, "latin1");

it("is exact at the current revision, whatever is committed between its steps or afterwards", () => {
  const reached = { inSteps: 0, splits: 0, restarts: 0 };
  for (let seed = 1; seed <= 10; seed++) {
    const random = new SimulatedRandom(seed);
    const pool = Array.from({ length: 300 }, () =>
      Buffer.from(random.bytes(random.integer(1, 150))).toString("latin1"),
    );
    const leases = new Map(pool.slice(0, seed * 20).map((key) => [key, 7n]));
    const attached = (): string[] => [...leases.keys()].filter((key) => leases.get(key) === 7n).sort();
    const store = {
      revision: 1 as Revision,
      leasedKeys: (_: LeaseId, from: Uint8Array = bytesOf("")) =>
        attached()
          .map(bytesOf)
          .filter((key) => key.compare(from) >= 0),
    };
    const list = new LeaseKeyList(store, 7n as LeaseId);
    for (let round = 0; round < 60; round++) {
      if (list.step(random.integer(1, 30_000))) {
        const encoded = Buffer.concat(list.encoded);
        expect(LeaseTimeToLiveResponse.decode(encoded).keys.map((key) => Buffer.from(key).toString("latin1"))).toEqual(
          attached(),
        );
        expect(list.bytes).toBe(encoded.length);
      } else reached.inSteps++;
      const revision = ++store.revision as Revision;
      const changes = Array.from({ length: random.integer(1, 20) }, (_, sub): Change => {
        const [keyLatin1, lease] = [random.pick(pool), random.pick([0n, 7n, 7n, 8n])];
        const key = bytesOf(keyLatin1);
        leases.set(keyLatin1, lease);
        const kind = lease === 0n && random.chance(0.5) ? "delete" : "put";
        return { kind, key, keyLatin1, revision, sub, record: KeyValue.encode({ key, lease }), previous: undefined };
      });
      const pages = list.encoded.length;
      // A large commit or a snapshot brings no list of changes.
      if (random.chance(0.05)) reached.restarts++;
      else list.committed({ revision, changes });
      if (list.encoded.length > pages) reached.splits++;
    }
  }
  expect(Math.min(...Object.values(reached))).toBeGreaterThan(10);
});
