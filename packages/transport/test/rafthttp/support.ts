import { Readable } from "node:stream";
import type { ClusterId, MemberId } from "@quorate/common";
import { onTestFinished } from "vitest";
import type { PeerLimits } from "../../src/peers/peer-limits.js";
import type { RafthttpOwner } from "../../src/rafthttp/link-host.js";
import { Rafthttp } from "../../src/rafthttp/rafthttp.js";
import { buildRecorder } from "../support/recorder.js";

export const [peer, removed] = [2n, 0xdeadn] as [MemberId, MemberId];
export const etcdHeaders = {
  "x-server-from": "2",
  "x-server-version": "3.4.23",
  "x-etcd-cluster-id": "c1",
  "x-raft-to": "1",
};

export async function* chunks(...pieces: (string | Uint8Array | (() => unknown))[]): AsyncGenerator<Uint8Array> {
  for (const chunk of pieces) {
    if (typeof chunk === "function") await chunk();
    else yield Buffer.from(chunk);
  }
}

/** Member 1, which lists member 2. It dials only when its clock is advanced. */
export function buildMember(
  urls: string[] = [],
  limits: Partial<PeerLimits> = {},
  changes: Partial<RafthttpOwner> = {},
) {
  const recorder = buildRecorder();
  const events: string[] = [];
  const owner: RafthttpOwner = {
    version: () => "3.4.0",
    isRemoved: (member) => member === removed,
    wasRemoved: () => void events.push("removed"),
    hasNativeLink: (member) => member === 5n,
    programFound: (_, { kind, version, clusterVersion }) => void events.push(`${kind} ${version} ${clusterVersion}`),
    message: (_, message) => (Buffer.from(message).toString() === "bad" ? "invalid" : undefined),
    snapshot: () => async (file) => void events.push(`file of ${(await Readable.from(file).toArray()).length} chunks`),
    appendExpander: () => () => new Uint8Array(0),
    linkLost: (member) => void events.push(`lost ${member}`),
    ...changes,
  };
  const identity = { self: 1n as MemberId, cluster: 0xc1n as ClusterId, peerUrls: ["http://a", "http://b"] };
  // Connecting is limited in real time, which a busy machine could exceed.
  const wire = new Rafthttp({ ...identity, limits: { connectMs: 1e9, ...limits } }, owner, recorder.ports);
  onTestFinished(() => wire.stop());
  wire.setPeers([{ member: peer, urls }]);
  /** A request to this member: a POST if it has a body. */
  const serve = (path: string, headers: Record<string, string> = {}, body?: AsyncIterable<Uint8Array>) =>
    wire.routes.serve({
      method: body ? "POST" : "GET",
      path,
      headers: new Headers({ ...etcdHeaders, ...headers }),
      body,
    });
  return { ...recorder, wire, events, serve };
}
