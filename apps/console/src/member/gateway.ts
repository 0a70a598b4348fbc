/** An error response from a member. Its message is kept verbatim, so that users can search for it. */
export class Refusal extends Error {
  override readonly name = "Refusal";
  /** The gRPC status code. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** No response arrived, because the connection failed or the request timed out. */
export class NoAnswer extends Error {
  override readonly name = "NoAnswer";
}

/** No member responded to this request, although some members are reachable. */
export class Unanswered extends Error {
  override readonly name = "Unanswered";
}

/** A request that must not be retried got no response, so it may or may not have been applied. */
export class MaybeDone extends Error {
  override readonly name = "MaybeDone";
}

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
 * @throws Refusal, NoAnswer, or the reason of `signal`.
 */
export async function callMember<Answer>(
  origin: string,
  path: string,
  request: unknown,
  { token, signal, timeoutMs = 5000, isPoll = false }: CallOptions,
): Promise<Answer> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
  if (isPoll) headers.accept = "application/json; quorate=poll";
  const late = AbortSignal.timeout(timeoutMs);
  const stop = signal === undefined ? late : AbortSignal.any([signal, late]);
  try {
    const body = JSON.stringify(request);
    const answer = await fetch(addressOf(origin, path), { method: "POST", body, headers, signal: stop });
    if (!answer.ok) throw refusalIn(answer.status, await answer.text());
    return (await answer.json()) as Answer;
  } catch (error) {
    throw refusalOf(error, signal);
  }
}

export const noLeader = "etcdserver: no leader";

/** Whether the token is missing, unknown to this member, expired, or a JWT from before a change of users or roles. */
export function needsToken(error: unknown): boolean {
  if (!(error instanceof Refusal)) return false;
  const messages = ["etcdserver: user name is empty", "etcdserver: revision of auth store is old"];
  return error.code === unauthenticated || messages.includes(error.message);
}

/** Whether the member refuses the browser's client certificate, because it has a common name. */
export function refusesCertificate(error: unknown): boolean {
  return error instanceof Refusal && error.message.startsWith("CommonName of client");
}

/** Whether another member, or a later attempt, may succeed. */
export function isTransient(error: unknown): boolean {
  return (
    error instanceof NoAnswer || error instanceof Unanswered || (error instanceof Refusal && error.code === unavailable)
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
function addressOf(origin: string, path: string): string {
  return path.startsWith("/") ? origin + path : `${origin}/v3/${path}`;
}

/** Parses an error response. API methods send JSON, but HTTP access checks and unknown paths send plain text. */
function refusalIn(status: number, text: string): Refusal {
  try {
    const { code, message, error } = JSON.parse(text) as WireRefusal & { error?: WireRefusal };
    return new Refusal(code ?? error?.code ?? unknown, message ?? error?.message ?? text);
  } catch {
    return new Refusal(status === 404 ? unimplemented : unknown, text.trim());
  }
}

type WireRefusal = Readonly<{ code?: number; message?: string }>;

/** Classifies the error of a call. A body that is not JSON did not come from a member, and counts as no response. */
function refusalOf(error: unknown, signal: AbortSignal | undefined): unknown {
  if (error instanceof Refusal) return error;
  if (signal?.aborted === true) return signal.reason;
  return new NoAnswer(error instanceof Error ? error.message : String(error));
}

/**
 * Calls a streaming method. Requests and responses are newline-delimited JSON.
 * @throws as `callMember`. There is no timeout, because a watch may wait indefinitely.
 */
export async function* streamMember<Answer>(
  origin: string,
  path: string,
  requests: readonly unknown[],
  { token, signal }: CallOptions,
): AsyncGenerator<Answer> {
  const headers: Record<string, string> = token === undefined ? {} : { authorization: token };
  try {
    const body = requests.map((request) => JSON.stringify(request)).join("\n");
    const sent = { method: "POST", body, headers, signal: signal ?? null };
    const answer = await fetch(addressOf(origin, path), sent);
    if (!answer.ok) throw refusalIn(answer.status, await answer.text());
    if (answer.body === null) return;
    let rest = "";
    for await (const text of answer.body.pipeThrough(new TextDecoderStream()) as unknown as AsyncIterable<string>) {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) if (line !== "") yield messageOf<Answer>(line);
    }
    if (rest.trim() !== "") yield messageOf<Answer>(rest);
  } catch (error) {
    throw refusalOf(error, signal);
  }
}

function messageOf<Answer>(line: string): Answer {
  const { result, error } = JSON.parse(line) as { result?: Answer; error?: WireRefusal };
  if (result !== undefined) return result;
  throw new Refusal(error?.code ?? unknown, error?.message ?? line);
}
