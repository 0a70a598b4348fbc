import { CodedError } from "@quorate/common";

/** What became of a failed command. Only after "not-applied" is it safe to repeat one that is not idempotent. */
export type Outcome = "not-applied" | "applied" | "unknown";

/** The README explains each code. */
export type ReplicaErrorCode =
  | "replica/invalid-argument"
  | "replica/overloaded"
  | "replica/timeout"
  | "replica/aborted"
  | "replica/closed"
  | "replica/removed"
  | "replica/apply-threw"
  | "replica/result-lost"
  | "replica/membership-refused"
  | "replica/directory-in-use"
  | "replica/listen-failed"
  | "replica/data-lost"
  | "replica/snapshot-failed"
  | "replica/other-cluster"
  | "replica/old-peer"
  | "replica/adoption-failed"
  | "replica/members-differ"
  | "replica/restore-differs"
  | "replica/failed";

export type ReplicaFault = Readonly<{ code: ReplicaErrorCode; outcome: Outcome }>;

/** The one error class of this package. */
export class ReplicaError extends CodedError<ReplicaFault> {
  readonly outcome: Outcome;

  constructor(
    code: ReplicaErrorCode,
    message: string,
    { outcome = "not-applied", cause }: { outcome?: Outcome; cause?: unknown } = {},
  ) {
    super({ code, outcome }, cause === undefined ? undefined : { cause });
    this.message = cause === undefined ? message : `${message}: ${messageOf(cause)}`;
    this.outcome = outcome;
    // The stack begins with the message, and is what Node prints for an uncaught error.
    Error.captureStackTrace(this, ReplicaError);
  }
}

/** User code can throw anything, including values that cannot be converted to a string. */
export function messageOf(thrown: unknown): string {
  try {
    return String((thrown as Error | undefined)?.message ?? thrown);
  } catch {
    return "an object without a message";
  }
}

export function check(isMet: boolean, problem: string): asserts isMet {
  if (!isMet) throw new ReplicaError("replica/invalid-argument", problem);
}
