/** An error response from a member. Its message is kept verbatim, so that users can search for it. */
export class RejectionError extends Error {
  override readonly name = "Refusal";
  /** The gRPC status code. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** No response arrived, because the connection failed or the request timed out. */
export class NoResponseError extends Error {
  override readonly name = "NoAnswer";
}

/** No member responded to this request, although some members are reachable. */
export class RequestUnansweredError extends Error {
  override readonly name = "Unanswered";
}

/** A request that must not be retried got no response, so it may or may not have been applied. */
export class UnknownOutcomeError extends Error {
  override readonly name = "MaybeDone";
}

// gRPC status codes.
export const unavailable = 14;
const unauthenticated = 16;
export const permissionDenied = 7;
export const unimplemented = 12;
const unknown = 2;

export type CallOptions = Readonly<{
  token?: string | undefined;
  signal?: AbortSignal | undefined;
  timeoutMs?: number;
  /** Marks a periodic background request, for which the member retains no trace. */
  isPoll?: boolean;
}>;

/**
 * Calls a method through one member's JSON gateway. No JSON content type is set, because the gateway does not need it
 * and it would force a CORS preflight for other members.
 * @param origin the member's origin without a trailing slash, or "" for the member that served the page.
 * @throws RejectionError, NoResponseError, or the reason of `signal`.
 */
export async function callMember<Response>(
  origin: string,
  path: string,
  request: unknown,
  { token, signal, timeoutMs = 5000, isPoll = false }: CallOptions,
): Promise<Response> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
  if (isPoll) headers.accept = "application/json; quorate=poll";
  const timeout = AbortSignal.timeout(timeoutMs);
  const stop = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
  try {
    const body = JSON.stringify(request);
    const response = await fetch(methodUrlOf(origin, path), { method: "POST", body, headers, signal: stop });
    if (!response.ok) throw parseRejection(response.status, await response.text());
    return (await response.json()) as Response;
  } catch (error) {
    throw classifyError(error, signal);
  }
}

export const noLeader = "etcdserver: no leader";

/** Whether the token is missing, unknown to this member, expired, or a JWT from before a change of users or roles. */
export function needsToken(error: unknown): boolean {
  if (!(error instanceof RejectionError)) return false;
  const messages = ["etcdserver: user name is empty", "etcdserver: revision of auth store is old"];
  return error.code === unauthenticated || messages.includes(error.message);
}

/** Whether the member refuses the browser's client certificate, because it has a common name. */
export function rejectsCertificate(error: unknown): boolean {
  return error instanceof RejectionError && error.message.startsWith("CommonName of client");
}

/** Whether another member, or a later attempt, may succeed. */
export function isTransient(error: unknown): boolean {
  return (
    error instanceof NoResponseError ||
    error instanceof RequestUnansweredError ||
    (error instanceof RejectionError && error.code === unavailable)
  );
}

/** Checks a member's /health, which needs neither a token nor a quorum. */
export async function probeMember(origin: string): Promise<"leaderless" | "responding" | "silent"> {
  try {
    const response = await fetch(`${origin}/health?exclude=NOSPACE&exclude=CORRUPT`, {
      signal: AbortSignal.timeout(2000),
    });
    return ((await response.json()) as { reason?: string }).reason === "RAFT NO LEADER" ? "leaderless" : "responding";
  } catch {
    return "silent";
  }
}

/** @param path relative to `/v3/`, or absolute if it begins with a slash. */
function methodUrlOf(origin: string, path: string): string {
  return path.startsWith("/") ? origin + path : `${origin}/v3/${path}`;
}

/** Parses an error response. API methods send JSON, but HTTP access checks and unknown paths send plain text. */
function parseRejection(status: number, text: string): RejectionError {
  try {
    const { code, message, error } = JSON.parse(text) as WireRejection & { error?: WireRejection };
    return new RejectionError(code ?? error?.code ?? unknown, message ?? error?.message ?? text);
  } catch {
    return new RejectionError(status === 404 ? unimplemented : unknown, text.trim());
  }
}

type WireRejection = Readonly<{ code?: number; message?: string }>;

/** Classifies the error of a call. A body that is not JSON did not come from a member, and counts as no response. */
function classifyError(error: unknown, signal: AbortSignal | undefined): unknown {
  if (error instanceof RejectionError) return error;
  if (signal?.aborted === true) return signal.reason;
  return new NoResponseError(error instanceof Error ? error.message : String(error));
}

/**
 * Calls a streaming method. Requests and responses are newline-delimited JSON.
 * @throws as `callMember`. There is no timeout, because a watch may wait indefinitely.
 */
export async function* streamMember<Response>(
  origin: string,
  path: string,
  requests: readonly unknown[],
  { token, signal }: CallOptions,
): AsyncGenerator<Response> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
  try {
    const body = requests.map((request) => JSON.stringify(request)).join("\n");
    const sent = { method: "POST", body, headers, signal: signal ?? null };
    const response = await fetch(methodUrlOf(origin, path), sent);
    if (!response.ok) throw parseRejection(response.status, await response.text());
    if (response.body === null) return;
    let rest = "";
    for await (const text of response.body.pipeThrough(new TextDecoderStream()) as unknown as AsyncIterable<string>) {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) if (line !== "") yield messageOf<Response>(line);
    }
    if (rest.trim() !== "") yield messageOf<Response>(rest);
  } catch (error) {
    throw classifyError(error, signal);
  }
}

function messageOf<Response>(line: string): Response {
  const { result, error } = JSON.parse(line) as { result?: Response; error?: WireRejection };
  if (result !== undefined) return result;
  throw new RejectionError(error?.code ?? unknown, error?.message ?? line);
}
