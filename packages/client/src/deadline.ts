import { ClientError } from "./client-error.js";

/** Timers, here and at a member, may end a call this much before its deadline. */
const toleranceMs = 50;

const clientDeadlinePrefix = "the deadline has passed: ";
const memberTimeoutPrefix = "the member timed out before the call's deadline: ";

export function hasPassed(remainingMs: number): boolean {
  return remainingMs <= toleranceMs;
}

/**
 * DEADLINE_EXCEEDED is the status both of the call's deadline and of a timeout of a member or a proxy. The time that is left tells
 * them apart. Other errors are returned as they are.
 */
export function attributeTimeout(error: ClientError, remainingMs: number, wasSent: boolean): ClientError {
  if (error.code !== "etcd/deadline-exceeded") return error;
  const { status, mayHaveRun, method, endpoint } = error;
  const isClientDeadline = !wasSent || hasPassed(remainingMs);
  const message = (isClientDeadline ? clientDeadlinePrefix : memberTimeoutPrefix) + error.message;
  return new ClientError({
    code: isClientDeadline ? "client/deadline" : error.code,
    message,
    status,
    mayHaveRun,
    method,
    endpoint,
  });
}

/** The message without what `attributeTimeout` has added, for a proxy to pass on. */
export function originalMessage({ message }: ClientError): string {
  const added = [clientDeadlinePrefix, memberTimeoutPrefix].find((prefix) => message.startsWith(prefix)) ?? "";
  return message.slice(added.length);
}
