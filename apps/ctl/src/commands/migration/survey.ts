import type { X509Certificate } from "node:crypto";
import { ClientError, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import type { Member, StatusResponse } from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import { errorText, isLoginFailure } from "../../connection/go-error.js";
import type { Session } from "../../connection/session.js";
import { readTlsSettings } from "../../connection/tls-settings.js";
import { ExitCode } from "../../exit-codes.js";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { HttpResponse } from "../../process-io.js";

/** A member that responded. */
export type ReachedMember = Readonly<{
  member: Member;
  endpoint: string;
  /** Which server the member is running. */
  runs: "etcd" | "quorate";
  status: StatusResponse;
}>;

/** The result of contacting each member of a cluster directly, with helpers for further requests. */
export type ClusterSurvey = Readonly<{
  session: Session;
  timeoutMs: number;
  reached: readonly ReachedMember[];
  unreached: readonly Readonly<{ member: Member; reason: string }>[];
  /** The body of an HTTP GET to a member, or undefined if the request fails. */
  fetchText(member: ReachedMember, path: string): Promise<string | undefined>;
  /** Like `fetchText`, but with the response headers and an optional timeout. */
  fetch(member: ReachedMember, path: string, timeoutMs?: number): Promise<HttpResponse | undefined>;
  /** The certificates that are presented at a URL. @throws Error if the handshake fails. */
  certificatesAt(url: string): Promise<readonly X509Certificate[]>;
  /** Sends raw bytes to a URL. Returns the first bytes of the response, or "" if there is none. */
  exchange(url: string, protocol: "h2" | "http/1.1", text: string): Promise<string>;
}>;

/** Connects for a command that has no arguments. */
export function connectWithoutArguments(context: CommandContext<FlagTable>): Promise<Session> {
  if (context.args.length > 0) throw new CommandFailure(ExitCode.BadArguments, "the command takes no arguments");
  return context.connect();
}

/** Reaches each member at one of the given endpoints, or else at the client URLs that it advertises. */
export async function surveyCluster(context: CommandContext<FlagTable>, session: Session): Promise<ClusterSurvey> {
  const { timeoutMs, io } = context;
  const { client } = session;
  const { members } = await session.call(rpcs.memberList, {}, { timeoutMs });
  const endpoints = [...new Set([...session.endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)])];
  client.setEndpoints(endpoints);
  const probes = await Promise.all(
    endpoints.map(async (endpoint) => ({
      endpoint,
      status: await orFailure(client.call(rpcs.status, {}, { endpoint, timeoutMs })),
    })),
  );
  const reached: ReachedMember[] = [];
  const unreached: { member: Member; reason: string }[] = [];
  for (const member of members.toSorted((a, b) => a.name.localeCompare(b.name))) {
    const found = probes.find(({ status }) => !(status instanceof Error) && status.header?.memberId === member.ID);
    if (found === undefined || found.status instanceof Error) {
      unreached.push({ member, reason: reasonOf(probes.find(({ endpoint }) => member.clientURLs.includes(endpoint))) });
      continue;
    }
    const { endpoint, status } = found;
    const migrationStatus = await orFailure(client.call(rpcs.migrationStatus, {}, { endpoint, timeoutMs }));
    if (migrationStatus instanceof Error && migrationStatus.code.startsWith("client/"))
      unreached.push({ member, reason: errorText(migrationStatus) });
    else reached.push({ member, endpoint, status, runs: isEtcdResponse(migrationStatus) ? "etcd" : "quorate" });
  }
  const tls = readTlsSettings(context.globals, (flag) => context.isGiven(flag), io);
  const fetch: ClusterSurvey["fetch"] = ({ endpoint }, path, limitMs) =>
    io.httpGetFromMember(endpoint, tls, path, limitMs);
  const fetchText: ClusterSurvey["fetchText"] = async (member, path) => (await fetch(member, path))?.body;
  const certificatesAt: ClusterSurvey["certificatesAt"] = (url) => io.fetchCertificates(url, tls, timeoutMs);
  const exchange: ClusterSurvey["exchange"] = async (url, protocol, text) =>
    (await io.exchangeBytes?.(url, tls, { protocol, text, timeoutMs }).catch(() => "")) ?? "";
  return { session, timeoutMs, reached, unreached, fetchText, fetch, certificatesAt, exchange };
}

/** Whether a Quorate-only request failed as Unimplemented, which identifies an etcd member. */
export function isEtcdResponse(outcome: unknown): boolean {
  return outcome instanceof ClientError && outcome.status === StatusCode.Unimplemented;
}

/** Returns the error of a failed request instead of throwing it. Missing or wrong credentials still end the command. */
export async function orFailure<T>(request: Promise<T>): Promise<T | ClientError> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof ClientError) || isLoginFailure(error)) throw error;
    if (error.code !== "etcd/user-empty" && error.code !== "etcd/permission-denied") return error;
    const message = `${errorText(error)}: authentication is enabled, and this command needs a user with the root role (--user)`;
    throw new CommandFailure(ExitCode.Error, message, { cause: error });
  }
}

export function nameOf({ member }: { readonly member: Member }): string {
  return member.name === "" ? member.ID.toString(16) : member.name;
}

/** The cluster version from the first member that reports one, or "" if none does. */
export async function clusterVersionOf(survey: ClusterSurvey): Promise<string> {
  for (const member of survey.reached) {
    const version = /"etcdcluster":"(\d[^"]*)"/.exec((await survey.fetchText(member, "/version")) ?? "")?.[1];
    if (version !== undefined) return version;
  }
  return "";
}

function reasonOf(probe: { endpoint: string; status: StatusResponse | ClientError } | undefined): string {
  if (probe === undefined) return "it has never started";
  const { endpoint, status } = probe;
  return `${endpoint}: ${status instanceof Error ? errorText(status) : "another member responds there"}`;
}
