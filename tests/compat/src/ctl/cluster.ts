import { join } from "node:path";
import { Metadata } from "@grpc/grpc-js";
import { Cluster, until } from "@quorate/tests-harness";
import { GrpcSession } from "../api/grpc-session.js";
import { decodeMessage, encodeMessage } from "../api/message-json.js";
import { productSchema } from "../api/product-schema.js";
import type { Json, JsonObject } from "../json.js";
import type { CtlServer } from "./ctl-case.js";

/** Where the members of a case are, by their number from 1. */
export type Addresses = { readonly client: readonly number[]; readonly peer: readonly number[] };

const readyWithinMs = 300_000;
const callWithinMs = 3_000;

/** Starts the members of a case in its directories, and waits until they serve and `m1` leads. */
export async function startCtlCluster(
  server: CtlServer,
  addresses: Addresses,
  directories: { readonly data: string; readonly certificates: string },
): Promise<Cluster> {
  const tls = server.tls === undefined ? [] : tlsFlags(directories.certificates, server.tls);
  const cluster = await new Cluster({
    size: server.members,
    scheme: server.tls === undefined ? "http" : "https",
    optionsOf: (name, index) => ({
      clientPort: addresses.client[index],
      peerPort: addresses.peer[index],
      flags: [`--data-dir=${join(directories.data, name)}`, ...(server.flags ?? []), ...tls],
    }),
  }).launch();
  if (server.tls !== undefined) return cluster;
  const sessions = cluster.members.map((member) => new GrpcSession(`127.0.0.1:${member.clientPort}`));
  try {
    const describe = () => `the members to serve and m1 to lead:\n${cluster.logs}`;
    await until(describe, () => makeFirstLead(sessions), { withinMs: readyWithinMs, everyMs: 50, failsOnError: true });
    return cluster;
  } catch (error) {
    await cluster.dispose();
    throw error;
  } finally {
    for (const session of sessions) session.close();
  }
}

/** Asks for a transfer when another member leads. @returns whether all serve and agree that the first one leads. */
async function makeFirstLead(sessions: readonly GrpcSession[]): Promise<boolean> {
  const responses = await Promise.all(sessions.map(askStatus));
  const ids = responses.map((response) => String((response?.header as JsonObject | undefined)?.member_id));
  const leader = String(responses[0]?.leader ?? "0");
  if (leader === "0" || responses.some((response) => response === undefined || String(response.leader) !== leader))
    return false;
  if (leader === ids[0]) return true;
  const leading = sessions[ids.indexOf(leader)];
  if (leading !== undefined) await call(leading, "etcdserverpb.Maintenance/MoveLeader", { targetID: ids[0] ?? "" });
  return false;
}

/** A member's status once it serves linearizable reads; undefined before. */
async function askStatus(session: GrpcSession): Promise<JsonObject | undefined> {
  const range = await call(session, "etcdserverpb.KV/Range", { key: "a" });
  return range === undefined ? undefined : call(session, "etcdserverpb.Maintenance/Status", {});
}

async function call(session: GrpcSession, rpc: string, request: Json): Promise<JsonObject | undefined> {
  const schema = productSchema();
  const method = schema.methods.get(rpc);
  if (method === undefined) throw new Error(`no method ${rpc}`);
  const bytes = encodeMessage(schema, method.request, request);
  const response = await session.unary(rpc, bytes, { metadata: new Metadata(), timeoutMs: callWithinMs });
  return response.kind === "response" ? decodeMessage(schema, method.response, response.bytes) : undefined;
}

function tlsFlags(certificates: string, kind: "server" | "mutual"): string[] {
  const flags = [
    `--cert-file=${join(certificates, "server.pem")}`,
    `--key-file=${join(certificates, "server-key.pem")}`,
  ];
  if (kind === "mutual") flags.push("--client-cert-auth=true", `--trusted-ca-file=${join(certificates, "ca.pem")}`);
  return flags;
}

/** The certificates of the HTTP cases under the names that the command lines use. */
export const certificateFiles: ReadonlyMap<string, string> = new Map([
  ["ca.pem", "ca.crt"],
  ["server.pem", "server.crt"],
  ["server-key.pem", "server.key"],
  ["client.pem", "client.crt"],
  ["client-key.pem", "client.key"],
]);
