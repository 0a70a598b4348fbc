import { newConnection } from "@quorate/api/test/fake-call";
import { WatchResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { faulty, goMetadata, rejection } from "../support/faulty-cluster.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();
const noLeader = "etcdserver: no leader";

type Scenario = Readonly<{
  /** The options of each watch on the stream. All watch the key "a". */
  watches: readonly PlainMessage[];
  /** The keys that are written before the fault. */
  written: string;
  requestsProgress?: boolean;
  metadata?: [string, string][];
  /** With `large-packets` and `stalled`, the member keeps its leader. */
  fault?: "cut" | "large-packets" | "stalled";
  /** The stream is opened when the member has long been sending clients away. */
  opensLate?: boolean;
}>;

const requiresLeader: [string, string] = ["hasleader", "true"];
const asks: [string, string] = ["quorate-failover", "true"];

/** @returns how the stream has ended, and the responses that it got during the fault. */
async function run({ watches, written, requestsProgress, metadata = [], fault = "cut", opensLate }: Scenario) {
  const { harness, cluster, followers, around, load } = await faulty(await mustStart());
  const [at] = followers;
  const open = () => {
    const options = { metadata: goMetadata(...metadata), connection: newConnection() };
    const stream = harness.stream(at, pathOf("Watch/Watch"), undefined, options);
    const send = (kind: string, value: PlainMessage) => {
      if (!stream.isOver) stream.receive(encodeRequest("Watch/Watch", { requestUnion: { kind, value } }));
    };
    for (const watch of watches) send("createRequest", { key: "a", ...watch });
    if (requestsProgress) send("progressRequest", {});
    return stream;
  };
  const early = opensLate ? undefined : open();
  for (const key of written) await harness.must(at, "KV/Put", { key });
  await cluster.advance(100);
  early?.take();
  if (fault === "large-packets") around(at, { frameBytesMax: 1400, hasUrgentLane: true });
  else if (fault === "stalled") cluster.machine(at).syncMs = { min: 20_000, max: 20_000 };
  else cluster.network.partition([[at]]);
  await load(6000);
  const stream = early ?? open();
  await load(2000);
  expect(harness.member(at).api.failover.canServe).toBe(false);
  const responses = stream.take().map((message) => WatchResponse.decode(message));
  return [stream.status?.message, responses.map(({ created, header }) => (created ? "created" : header?.revision))];
}

describe("a Go watch at a faulty member", () => {
  it.each<[string, Scenario]>([
    ["has had no event", { watches: [{}], written: "b" }],
    ["has had an event of the latest revision", { watches: [{}], written: "ba" }],
    ["shares its stream with one that wants progress", { watches: [{ progressNotify: true }, {}], written: "ab" }],
    ["is a stream without watches", { watches: [], written: "a" }],
    [
      "requires a leader, which the member keeps",
      { watches: [{}], written: "ab", metadata: [requiresLeader], fault: "large-packets" },
    ],
    [
      "requires a leader, and the disk is stalled",
      { watches: [{}], written: "ab", metadata: [requiresLeader], fault: "stalled" },
    ],
    [
      "wants progress, but no masking",
      { watches: [{ progressNotify: true }], written: "ab", metadata: [["quorate-failover", "false"]] },
    ],
  ])("stays without any response if it %s", async (_, scenario) => {
    expect(await run(scenario)).toEqual([undefined, []]);
  });

  it("ends as on etcd if it requires a leader, and the member is cut off", async () => {
    expect(await run({ watches: [{}], written: "a", metadata: [requiresLeader] })).toEqual([noLeader, []]);
  });

  it.each<[string, Scenario]>([
    [
      "it wants progress, as Kubernetes' cache does",
      { watches: [{ progressNotify: true, prevKv: true }], written: "abb", metadata: [requiresLeader] },
    ],
    ["its stream has sent a progress request", { watches: [{}], written: "abb", requestsProgress: true }],
  ])("moves after a notification if %s", async (_, scenario) => {
    expect(await run(scenario)).toEqual([rejection.message, [4n]]);
  });

  it("moves if its client has asked for masking, and gets no notification that it has not asked for", async () => {
    const watches = [{}, { progressNotify: true }];
    expect(await run({ watches, written: "abb", metadata: [asks] })).toEqual([rejection.message, [4n]]);
  });

  it.each<[string, Partial<Scenario>, unknown[]]>([
    ["accepted if it is plain", {}, [undefined, ["created"]]],
    [
      "accepted if it is plain and requires a leader, at a stalled member",
      { metadata: [requiresLeader], fault: "stalled" },
      [undefined, ["created"]],
    ],
    ["refused if it wants progress", { watches: [{ progressNotify: true }] }, [rejection.message, []]],
    ["refused if its client has asked for masking", { metadata: [asks] }, [rejection.message, []]],
  ])("is opened during the fault, and %s", async (_, scenario, expected) => {
    expect(await run({ watches: [{}], written: "a", opensLate: true, ...scenario })).toEqual(expected);
  });
});
