import {
  methodNotAllowed,
  notFound,
  notFoundPage,
  type Page,
  plainTextPage,
  plainTextResponse,
  responseOf,
} from "@quorate/api/http";
import type { MemberId } from "@quorate/common";
import type { EtcdPages } from "@quorate/features/etcd-peers";
import type { HttpHandler } from "@quorate/transport";
import type { HttpCall, HttpCalls } from "@quorate/transport/internal";
import { etcdPeerRejectionMessage } from "./etcd-rejection.js";
import { type HealthPorts, healthPage } from "./health-page.js";
import type { Member } from "../../member/member.js";

/** The paths that the peer port always serves. */
const paths: readonly string[] = ["/version", "/members", "/health"];
/** The paths at which etcd members forward lease renewals and queries to their leader. */
const leasePaths: readonly string[] = ["/leases", "/leases/internal"];

/** Names the process that has answered `/version`, so that a joining member can tell whether a URL leads to itself. */
export const instanceHeader = "x-quorate-instance";

type PeerPorts = HealthPorts & Readonly<{ instanceId?: string | undefined }>;

/** How the peer port treats etcd. */
export type EtcdPeerHandling = Readonly<{
  /** "starting" while it is not known yet whether the member migrates. */
  pages(): EtcdPages | "starting" | undefined;
  /** Called when a call from the etcd member with this ID was rejected. */
  onRejected(peer: string): void;
}>;

/**
 * Handles plain HTTP on the peer port: `/version`, `/members` and `/health`. etcd's peer protocol is served only during
 * a migration.
 */
export function createPeerHandler(
  ports: PeerPorts,
  member: () => Member | undefined,
  etcd?: EtcdPeerHandling,
): HttpHandler {
  return (request, info, body) => {
    const { pathname: path, searchParams } = new URL(request.url);
    const pages = etcd?.pages();
    const migration = openMigration(pages);
    if (!paths.includes(path)) {
      const served = migration?.serve(request, body);
      if (served !== undefined) return served;
      if (pages === "starting") return plainTextResponse(503, "not started\n");
      // etcd reads any 404 here as "lease not found" and passes that on to the lease's holder.
      if (info.method === "POST" && leasePaths.includes(path))
        return plainTextResponse(503, "not serving etcd members\n");
      const caller = request.headers.get("x-server-from");
      if (caller === null || !path.startsWith("/raft")) return notFound();
      etcd?.onRejected(caller);
      reportEtcdCall(request.headers, member());
      return plainTextResponse(404, `${etcdPeerRejectionMessage}\n`);
    }
    if (info.method !== "GET") return methodNotAllowed();
    if (path === "/health") return healthPage(searchParams, request.signal, ports);
    return responseOf(path === "/version" ? versionPage(ports, migration, member()) : membersPage(member()));
  };
}

/**
 * Serves the requests that a new member sends to its peers, so that they need not load Node's Fetch and web streams
 * for them. `createPeerHandler` gets all other requests.
 */
export function peerCalls(ports: PeerPorts, member: () => Member | undefined, etcd?: EtcdPeerHandling): HttpCalls {
  const pageOf = ({ info: { target }, headers }: HttpCall): Page | undefined => {
    const pages = etcd?.pages();
    if (target === "/members") return membersPage(member());
    if (target === "/version") return versionPage(ports, openMigration(pages), member());
    // A member that is not connected to this one yet asks for this page, to find out whether it runs etcd.
    if (target !== "/raft/probing" || pages === "starting" || openMigration(pages) !== undefined) return undefined;
    return headers.some(([name]) => name.toLowerCase() === "x-server-from") ? undefined : notFoundPage;
  };
  const handle = (call: HttpCall): boolean => {
    const page = call.info.method === "GET" ? pageOf(call) : undefined;
    if (page !== undefined) call.answer(page.status, Object.entries(page.headers), page.body);
    return page !== undefined;
  };
  return { handle, upgrades: () => false, webSocketBytesMax: 0 };
}

function openMigration(pages: EtcdPages | "starting" | undefined): EtcdPages | undefined {
  return pages !== "starting" && pages?.isOpen === true ? pages : undefined;
}

function membersPage(member: Member | undefined): Page {
  if (member === undefined) return plainTextPage(503, "not started\n");
  // Ids are numbers of 64 bits here, which JSON.stringify cannot write.
  const members = member.state.membership.known().map(({ id, peerURLs, name, clientURLs, isLearner }) => {
    const rest = JSON.stringify({ peerURLs, ...(isLearner ? { isLearner } : {}), name, clientURLs });
    return `{"id":${id},${rest.slice(1)}`;
  });
  const headers = { "content-type": "application/json", "x-etcd-cluster-id": member.cluster.toString(16) };
  return { status: 200, headers, body: `[${members.join(",")}]\n` };
}

/**
 * Reports an etcd peer's call to the core. If this member lost its data during a migration, such a call may be the only
 * sign of that.
 */
function reportEtcdCall(headers: Headers, member: Member | undefined): void {
  const [from, to] = ["x-server-from", "x-raft-to"]
    .map((name) => headers.get(name) ?? "")
    .map((text) => (/^[0-9a-f]{1,16}$/.test(text) ? (BigInt(`0x${text}`) as MemberId) : undefined));
  if (member === undefined || from === undefined || to === undefined) return;
  const isSameCluster = headers.get("x-etcd-cluster-id") === member.cluster.toString(16);
  // The core checks whether its data and the caller's come from the same cluster. A Quorate peer would state the origin
  // of its data in `claim`, but etcd does not.
  member.core.onOriginMismatch({ from, to, isSameCluster, claim: undefined });
}

function versionPage(ports: PeerPorts, migration: EtcdPages | undefined, member: Member | undefined): Page {
  const { server, cluster, storage } = ports.member.versions();
  const versions = { etcdserver: server, etcdcluster: cluster ?? "not_decided", storage: storage ?? "unknown" };
  // During a migration the member reports an etcd version, so that etcd's members accept it.
  const claim = migration && { etcdserver: migration.advertisedEtcdVersion(), quorate: server, migrating: true };
  // The header tells a migrating member which protocol to speak with this one.
  const headers: Record<string, string> = { "content-type": "application/json", "x-quorate-server": server };
  if (ports.instanceId !== undefined) headers[instanceHeader] = ports.instanceId;
  if (member !== undefined) headers["x-quorate-data-format"] = String(member.state.mvcc.format);
  return { status: 200, headers, body: JSON.stringify({ ...versions, ...claim }) };
}
