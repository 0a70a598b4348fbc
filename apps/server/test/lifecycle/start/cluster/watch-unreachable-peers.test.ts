import { type MemberId, type PeerStatus, silentLogger, type Clock } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import { expect, it } from "vitest";
import { watchUnreachablePeers } from "../../../../src/lifecycle/start/cluster/watch-unreachable-peers.js";

type Pages = Readonly<Record<string, Readonly<Record<string, string>>>>;

const running: Pages = { "/version": { "x-quorate-server": "3.7.1", "x-quorate-data-format": "2" } };
const starting: Pages = { "/version": { "x-quorate-server": "3.7.1" } };
const etcd: Pages = { "/raft/probing": {}, "/version": {} };

/** @param looks the pages that the peer serves at each look. @returns what was reported, and at which look. */
async function watch(looks: readonly Pages[], status: Partial<PeerStatus> = {}): Promise<string[]> {
  const reports: string[] = [];
  let [at, look] = [0, (): void => {}];
  const after: Clock["after"] = (_, run) => {
    look = run;
    return { cancel: () => {} };
  };
  const known = () => [{ id: 2n as MemberId, peerURLs: ["http://b:2380"] }];
  watchUnreachablePeers(
    {
      state: { membership: { known } } as unknown as MemberState,
      network: { status: () => ({ isConnected: false, ...status }) as PeerStatus },
      httpGet: async (url) => {
        const headers = looks[at]?.[new URL(url).pathname];
        if (headers === undefined) throw new Error("unexpected status 404");
        return { body: "", header: (name) => headers[name] };
      },
      foundEtcd: () => reports.push(`etcd at ${at}`),
    },
    { clock: { after } as Clock, logger: { ...silentLogger, warn: () => reports.push(`proxy at ${at}`) } },
  );
  for (; at < looks.length; at++) {
    look();
    await new Promise(setImmediate);
  }
  return reports;
}

it("reports a running peer that responds only to HTTP/1.1, at the second look and then rarely", async () => {
  expect(await watch(Array(9).fill(running))).toEqual(["proxy at 1", "proxy at 7"]);
});

it("suspects no proxy for a peer that restarts, starts, refuses this member or runs etcd", async () => {
  expect(await watch([running, {}, running, starting, starting])).toEqual([]);
  expect(await watch([running, running], { isTurnedAway: true })).toEqual([]);
  expect(await watch([etcd, etcd])).toEqual(["etcd at 0", "etcd at 1"]);
});
