// A member collects request traces from its peers, but cannot reach a partitioned one, which is likely to have the
// failed requests. The client therefore also queries each endpoint directly and merges the results. `silentMembers` are
// the members that did not respond, and a `local` request asks for a member's own traces only.
import { ClientError, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import {
  type TraceRequest,
  type TraceResponse,
  TracesRequest,
  TracesRequest_Order as Order,
  type TracesResponse,
} from "@quorate/proto";
import type { TraceSummary } from "@quorate/proto/internal";
import { CommandFailure } from "../command-failure.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { unresponsiveMemberLines } from "../output/unresponsive-members.js";
import { isOutage } from "./probe-endpoints.js";

/** The member's default and maximum for the number of listed traces. */
const limitDefault = 100;
const limitMax = 1000;
/** A partitioned member waits a second or two for its peers' spans before it responds. */
const localTracesTimeoutMs = 3000;

/** Fetches one trace from any endpoint that has it. @throws CommandFailure that names the unresponsive members. */
export async function findTrace(session: Session, request: TraceRequest, timeoutMs: number): Promise<TraceResponse> {
  const found = await callAnyEndpoint(session, (options) =>
    session.call(rpcs.trace, request, { ...options, timeoutMs }),
  );
  if (!(found instanceof ClientError)) return found;
  if (found.status !== StatusCode.NotFound) throw found;
  const { silentMembers } = await listTraces(session, { limit: 1n }, timeoutMs);
  if (silentMembers.length === 0) throw found;
  const silent = (await unresponsiveMemberLines(session, silentMembers)).trimEnd();
  throw new CommandFailure(ExitCode.Error, `no member that has responded remembers this request.\n${silent}`);
}

/** Lists the traces of all members that can be reached through any endpoint. */
export async function listTraces(
  session: Session,
  given: Partial<TracesRequest>,
  timeoutMs: number,
): Promise<TracesResponse> {
  const request = TracesRequest.create(given);
  const list = async (listRequest: TracesRequest): Promise<TracesResponse | ClientError> =>
    callAnyEndpoint(session, (options) => session.call(rpcs.traces, listRequest, { ...options, timeoutMs }));
  const first = await list(request);
  const mayBeIncomplete =
    first instanceof ClientError ? first.status === StatusCode.NotFound : first.silentMembers.length > 0;
  if (session.endpoints.length < 2 || !mayBeIncomplete) return orThrow(first);
  // `after` is the paging cursor, a trace ID. The lists are fetched from their start, and paged after the merge. `base`
  // is the list that one member has collected from its peers.
  const fullRequest = { ...request, after: "", limit: BigInt(limitMax) };
  const options = { timeoutMs: Math.min(timeoutMs, localTracesTimeoutMs), isQuiet: true };
  const [base, ...localLists] = await Promise.all([
    request.after === "" ? first : list(fullRequest),
    ...session.endpoints.map((endpoint) =>
      session.call(rpcs.traces, { ...fullRequest, local: true }, { ...options, endpoint }).catch(asClientError),
    ),
  ]);
  const responses = localLists.filter((one): one is TracesResponse => !(one instanceof ClientError));
  return mergeLists(orThrow(base), responses, request) ?? orThrow(first);
}

/**
 * Merges in the local lists of the members that `base` lacks. Returns undefined if no list contains `request.after`.
 */
function mergeLists(
  base: TracesResponse,
  localLists: readonly TracesResponse[],
  request: TracesRequest,
): TracesResponse | undefined {
  const listOf = (member: bigint): TracesResponse | undefined =>
    localLists.find(({ header }) => header?.memberId === member && header.clusterId === base.header?.clusterId);
  const lists = [base, ...base.silentMembers.flatMap((member) => listOf(member) ?? [])];
  const keyOf = (one: TraceSummary): bigint => (request.order === Order.NEWEST ? one.startUs : one.durationUs);
  const all = lists
    .flatMap(({ traces }) => traces)
    .sort((a, b) => Number(keyOf(b) - keyOf(a)) || (a.id < b.id ? -1 : 1));
  const start = all.findIndex(({ id }) => id === request.after) + 1;
  if (start === 0 && request.after !== "") return undefined;
  const end = start + Math.min(Number(request.limit) || limitDefault, limitMax);
  const count = lists.reduce((sum, one) => sum + one.count, 0n);
  const silentMembers = base.silentMembers.filter((member) => listOf(member) === undefined);
  return { ...base, traces: all.slice(start, end), more: end < count, count, silentMembers };
}

/** Sends a request to all endpoints. Returns the first response, or else the most informative error. */
async function callAnyEndpoint<Response>(
  { endpoints }: Session,
  send: (options: { endpoint?: string; signal?: AbortSignal; isQuiet?: boolean }) => Promise<Response>,
): Promise<Response | ClientError> {
  if (endpoints.length < 2) return send({}).catch(asClientError);
  const cancellation = new AbortController();
  try {
    return await Promise.any(
      endpoints.map((endpoint) => send({ endpoint, signal: cancellation.signal, isQuiet: true })),
    );
  } catch (error) {
    const errors = (error as AggregateError).errors.map(asClientError);
    const notFound = errors.find(({ status }) => status === StatusCode.NotFound);
    return notFound ?? errors.find((one) => !isOutage(one)) ?? (errors[0] as ClientError);
  } finally {
    cancellation.abort();
  }
}

function asClientError(error: unknown): ClientError {
  if (error instanceof ClientError) return error;
  throw error;
}

function orThrow<Response>(result: Response | ClientError): Response {
  if (result instanceof ClientError) throw result;
  return result;
}
