import { ClientError, rpcs } from "@quorate/client";
import { type DiagnoseRequest, type DiagnoseResponse, Finding_Severity as Severity } from "@quorate/proto";
import type { Session } from "../connection/session.js";
import { withFindings } from "./diagnose-causes.js";
import { conditionsToRelay, findDifferentStores, groupByStore, hasQuorum } from "./diagnose-views.js";
import { describeLeaderless, findUnusable, isOutage, probeEndpoints } from "./probe-endpoints.js";

/**
 * Once a quorum has responded, the command waits for another endpoint only if it responds to a probe within this time.
 */
const livenessTimeoutMs = 1000;

/**
 * Queries all endpoints, and has the member with the most complete view analyze their reports.
 * @throws ClientError if no endpoint responds.
 */
export async function diagnoseAll(session: Session, timeoutMs: number): Promise<DiagnoseResponse> {
  // Retries would delay the result if a member is stopped. Only writes can opt out of them, so the call is declared a
  // write.
  const rpc = session.endpoints.length > 1 ? ({ ...rpcs.diagnose, effect: "write" } as const) : rpcs.diagnose;
  const requestDiagnosis = (endpoint: string, request: DiagnoseRequest, signal?: AbortSignal) =>
    session.call(rpc, request, { endpoint, timeoutMs, signal, retryWrites: "never", isQuiet: true }).then(
      (response) => ({ endpoint, response }),
      (error: unknown) => {
        if (error instanceof ClientError) return { endpoint, error };
        throw error;
      },
    );
  // Resolves when a diagnosis arrives that covers a quorum of the members.
  const quorum = Promise.withResolvers<void>();
  const leaderless = new Set<string>();
  const results = await Promise.all(
    [...new Set(session.endpoints)].sort().map(async (endpoint) => {
      const cancellation = new AbortController();
      void quorum.promise.then(() => abortIfUnresponsive(session, endpoint, cancellation));
      // A partitioned member blocks a call with an auth token that it has not seen. It checks for a leader before it
      // checks the token, so a probe still reveals that it has no leader.
      void quorum.promise.then(async () => {
        if (cancellation.signal.aborted) return;
        const [probe] = await probeEndpoints({ client: session.client, endpoints: [endpoint] }, livenessTimeoutMs);
        if (probe?.state === "no-leader") leaderless.add(endpoint);
      });
      const result = await requestDiagnosis(endpoint, {}, cancellation.signal);
      cancellation.abort();
      if ("response" in result && hasQuorum(result)) quorum.resolve();
      return result;
    }),
  );
  const failures = results.filter((result) => "error" in result);
  // A store is an independent copy of the data with its own history. Misconfigured endpoints can serve several. A view
  // is the diagnosis from one endpoint.
  const stores = groupByStore(results.filter((result) => "response" in result));
  const [views = []] = stores;
  const [best] = views;
  if (best === undefined) throw (failures.find(({ error }) => !isOutage(error)) ?? failures[0])?.error;
  // Pass on what the other endpoints have reported about members that the best one cannot reach.
  const members = conditionsToRelay(views);
  const merged = members.length === 0 ? best : await requestDiagnosis(best.endpoint, { relayed: { members } });
  const { response } = "response" in merged ? merged : best;
  const memberIds = failures.length > 0 ? await memberIdsByAddress(session, best.endpoint) : undefined;
  const unusable = failures.flatMap(({ endpoint, error }) => {
    const found = leaderless.has(endpoint)
      ? [describeLeaderless([endpoint], Severity.WARNING)]
      : findUnusable(endpoint, error);
    return found.map((finding) => ({ finding, member: memberIds?.get(addressOf(endpoint)) }));
  });
  return withFindings(response, findDifferentStores(stores), unusable);
}

/** Maps advertised client addresses to member IDs. The map is empty if the request fails. */
async function memberIdsByAddress({ client }: Session, endpoint: string): Promise<ReadonlyMap<string, bigint>> {
  try {
    const { members } = await client.call(rpcs.memberList, {}, { endpoint, timeoutMs: livenessTimeoutMs });
    return new Map(members.flatMap(({ ID, clientURLs }) => clientURLs.map((url) => [addressOf(url), ID] as const)));
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return new Map();
  }
}

function addressOf(url: string): string {
  return url.replace(/^\w+:\/\//, "");
}

/**
 * Aborts a diagnosis if its endpoint is down. A partitioned member is slow to diagnose, but lists the members at once.
 */
async function abortIfUnresponsive(
  { client }: Session,
  endpoint: string,
  cancellation: AbortController,
): Promise<void> {
  const options = { endpoint, timeoutMs: livenessTimeoutMs, signal: cancellation.signal };
  await client.call(rpcs.memberList, {}, options).catch((error: unknown) => {
    if (error instanceof ClientError && error.code === "client/deadline") cancellation.abort();
  });
}
