import { posix } from "node:path";
import type { Membership } from "../etcd-log/membership.js";

/** The JSON of a v2 store that holds only what etcd keeps there about its cluster. */
export function v2StoreJson({ members, removed, clusterVersion }: Membership): Uint8Array {
  type Tree = string | { readonly [name: string]: Tree };
  const node = (Path: string, tree: Tree): object => {
    if (typeof tree === "string") return { Path, Value: tree, Children: null };
    const children = Object.entries(tree).map(([name, child]) => [name, node(posix.join(Path, name), child)]);
    return { Path, Value: "", Children: Object.fromEntries(children) };
  };
  const records = members.map(({ id, name, peerURLs, clientURLs, isLearner }) => {
    const raftAttributes = JSON.stringify({ peerURLs, ...(isLearner ? { isLearner } : {}) });
    const isPublished = name !== "" || clientURLs.length > 0;
    return [
      id.toString(16),
      { raftAttributes, ...(isPublished ? { attributes: JSON.stringify({ name, clientURLs }) } : {}) },
    ];
  });
  const cluster = {
    members: Object.fromEntries(records),
    removed_members: Object.fromEntries(removed.map((id) => [id.toString(16), ""])),
    ...(clusterVersion === undefined ? {} : { version: clusterVersion }),
  };
  return Buffer.from(JSON.stringify({ Root: node("/", { 0: cluster, 1: {} }), CurrentIndex: 0, CurrentVersion: 2 }));
}
