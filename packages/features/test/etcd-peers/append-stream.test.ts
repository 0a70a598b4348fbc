import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type ClusterId, type MemberId, RealClock, RealRandom, silentLogger, silentMeter } from "@quorate/common";
import { RaftpbMessage } from "@quorate/proto";
import { loadRafthttp } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { appendExpander } from "../../src/etcd-peers/append-stream.js";

type Frame = Readonly<{
  hex: string;
  kind: number;
  term: number;
  logTerm: number;
  index: number;
  commit: number;
  entries: number[];
}>;

const [self, peer] = [1n, 2n] as [MemberId, MemberId];

it.each(["3.4.23", "3.5.33", "3.6.14", "3.7.1"])("reads the recorded append stream of etcd %s", async (version) => {
  const text = readFileSync(new URL(`../testdata/etcd-${version}.json`, import.meta.url), "utf8");
  const frames = (JSON.parse(text) as { append_stream: Frame[] }).append_stream;
  const expected = frames.filter(({ kind }) => kind !== 0).map(({ hex: _, kind: __, ...fields }) => fields);
  const server = createServer(({ url }, response) => {
    response.writeHead(200, { "x-etcd-cluster-id": "c1" }).flushHeaders();
    if (url === "/version") response.end(JSON.stringify({ etcdserver: version }));
    if (url === "/raft/stream/msgapp/1") response.write(Buffer.from(frames.map(({ hex }) => hex).join(""), "hex"));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const found: unknown[] = [];
  const complete = Promise.withResolvers<void>();
  const wire = new (await loadRafthttp())(
    { self, cluster: 0xc1n as ClusterId, peerUrls: [] },
    {
      version: () => version,
      isRemoved: () => false,
      wasRemoved: () => {},
      hasNativeLink: () => false,
      programFound: () => {},
      linkLost: () => {},
      snapshot: () => async () => {},
      appendExpander: (from) => appendExpander({ from, to: self }),
      message: (_, bytes) => {
        const { term, logTerm, index, commit, entries } = RaftpbMessage.decode(bytes);
        const numbers = Object.entries({ term, logTerm, index, commit }).map(([name, value]) => [
          name,
          Number(value ?? 0),
        ]);
        found.push({ ...Object.fromEntries(numbers), entries: entries.map(({ Index }) => Number(Index)) });
        if (found.length === expected.length) complete.resolve();
        return undefined;
      },
    },
    { clock: new RealClock(), random: new RealRandom(), logger: silentLogger, meter: silentMeter },
  );
  onTestFinished(() => {
    wire.stop();
    server.close().closeAllConnections();
  });
  wire.setPeers([{ member: peer, urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] }]);
  await complete.promise;
  expect(frames.some(({ kind }) => kind === 1)).toBe(true);
  expect(found).toEqual(expected);
});
