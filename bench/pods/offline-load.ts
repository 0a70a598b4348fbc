// Writes the pods and their history straight into a stopped member's database, for sizes that a client would load too slowly.
import { execFileSync } from "node:child_process";
import { randomBytes, randomInt } from "node:crypto";
import { type BucketEntry, buildOwnDatabase, type EtcdDatabase } from "@quorate/datadir";
import { memberPaths, QuorateDatabase } from "@quorate/datadir/internal";
import { inspectDatabase, replaceDatabase } from "@quorate/mvcc";
import { KeyValue } from "@quorate/proto";

type Data = Readonly<{ pods: number; podBytes: number }>;

/** @returns the path of the database. Its members and its applied index stay, so it still fits the member's log. */
export function loadOffline(dataDirectory: string, data: Data): string {
  const path = memberPaths(dataDirectory).database;
  const loaded = `${dataDirectory}/loaded`;
  const { applied } = inspectDatabase(path);
  const empty = new QuorateDatabase(path);
  const source: EtcdDatabase = {
    names: empty.names,
    entries: (bucket) => (bucket === "key" ? changesOf(data) : empty.entries(bucket)),
  };
  buildOwnDatabase(source, { from: path, to: loaded }, { applied, cacheBytes: 128 * 2 ** 20 });
  empty.close();
  replaceDatabase({ path, by: loaded });
  // Pages that this process has left in the cache would not count against the member's memory limit.
  execFileSync("dd", [`if=${path}`, "iflag=nocache", "count=0", "status=none"]);
  return path;
}

/** As the phases `fill` and `history` of the Go program with random values: each pod once, then as many random updates. */
function* changesOf({ pods, podBytes }: Data): Generator<BucketEntry> {
  const versions = new Uint32Array(pods);
  for (let change = 0; change < 2 * pods; change++) {
    const pod = change < pods ? change : randomInt(pods);
    const version = (versions[pod] ?? 0) + 1;
    versions[pod] = version;
    const revision = BigInt(change + 2);
    const place = Buffer.alloc(17);
    place.write("_", place.writeBigUInt64BE(revision));
    const numbers = { createRevision: BigInt(pod + 2), modRevision: revision, version: BigInt(version) };
    yield [place, KeyValue.encode({ key: keyOf(pod), value: randomBytes(podBytes), ...numbers })];
  }
}

function keyOf(pod: number): Uint8Array {
  const name = (Math.imul(pod, 2654435761) >>> 0).toString(16).padStart(8, "0");
  return Buffer.from(`/registry/pods/ns-${String(pod % 500).padStart(3, "0")}/pod-${name}`);
}
