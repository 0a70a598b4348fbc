// Whether a client is worse off on Quorate than on its peer.
import { findUnexpectedMessages, progressNotification } from "@quorate/tests-data";
import type { ClientKind } from "./draw-plan.ts";

/** What one client has experienced, as go/plan.go prints it. `errors` counts requests by their message. */
export type Experience = Readonly<{
  errors: Record<string, number>;
  watchLostBy?: string;
  hasLostLock?: boolean;
  gotProgress?: boolean;
}>;
export type Pair = Readonly<{
  own: readonly Experience[];
  peer: readonly Experience[];
}>;

/** The margin of the simulation: a client may fail this many further requests, and those that it sends in this time. */
const margin = { requests: 2, ms: 1000 };
/** Single runs vary widely, so a harm counts only if this many pairs in a row show it. */
export const pairsMax = 3;

export function failuresOf({ errors }: Experience): number {
  return Object.values(errors).reduce((sum, count) => sum + count, 0);
}

/** The part of an error that a member has written. Libraries and proxies add their own text, and have their own errors. */
const memberText = /(etcdserver: |quorate: |there is no connection available).*/;

/** Chance does not explain such a message, so one run is enough. */
export function unexpectedMessages(kinds: readonly ClientKind[], clients: readonly Experience[]): string[] {
  return kinds.flatMap((kind, at) => {
    const { errors, watchLostBy = "", gotProgress } = clients[at] as Experience;
    const texts = [...Object.keys(errors), watchLostBy].flatMap((error) => memberText.exec(error)?.[0] ?? []);
    // etcd's proxy is a Go client that requires a leader for its watches, and passes its last error on.
    const isProxied = kind.route === "grpc-proxy";
    const expectations = {
      retriesRefusals: kind.library === "go" || isProxied,
      requiresLeader: kind.requiresLeader === true || isProxied,
      wantsProgress: kind.wantsProgress === true,
    };
    const unexpected = findUnexpectedMessages(expectations, gotProgress ? [...texts, progressNotification] : texts);
    return unexpected.map((text) => `the client ${JSON.stringify(kind).replaceAll('"', "")} got: ${text}`);
  });
}

function harmsOf(kind: ClientKind, own: Experience, peer: Experience): Map<string, string> {
  const harms = new Map<string, string>();
  if (own.watchLostBy !== undefined && peer.watchLostBy === undefined)
    harms.set("watch", `lost its watch: ${own.watchLostBy}`);
  if (own.hasLostLock === true && peer.hasLostLock !== true) harms.set("lock", "lost its lease and lock");
  if (failuresOf(own) > failuresOf(peer) + margin.requests + Math.floor(margin.ms / kind.everyMs)) {
    const messages = Object.keys(own.errors).join("; ");
    harms.set("requests", `failed ${failuresOf(own)} requests instead of ${failuresOf(peer)}: ${messages}`);
  }
  return harms;
}

/** The harms that every pair shows, described as in the last one. */
export function repeatedHarms(kinds: readonly ClientKind[], pairs: readonly Pair[]): string[] {
  return kinds.flatMap((kind, at) => {
    const all = pairs.map(({ own, peer }) => harmsOf(kind, own[at] as Experience, peer[at] as Experience));
    return [...(all.at(-1) ?? [])]
      .filter(([what]) => all.every((harms) => harms.has(what)))
      .map(([, text]) => `the client ${JSON.stringify(kind).replaceAll('"', "")} ${text}`);
  });
}
