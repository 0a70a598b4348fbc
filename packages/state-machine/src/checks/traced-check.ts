import type { Identity } from "@quorate/auth";
import type { Fault } from "../public-errors.js";
import type { ApplyContext, MemberState } from "../state/replicated-state.js";

/**
 * Runs a permission check, under an `auth.permission` span when the request is sampled. The check's
 * arguments are passed separately, so that callers build no closure for the other requests.
 * @param subject what `check` examines: a request or a lease ID.
 */
export function checkPermission<State extends Pick<MemberState, "authSpans">, Subject>(
  state: State,
  { identity, trace }: Pick<ApplyContext, "identity" | "trace">,
  check: (state: State, identity: Identity | undefined, subject: Subject) => Fault | undefined,
  subject: Subject,
): Fault | undefined {
  if (trace === undefined || state.authSpans === undefined) return check(state, identity, subject);
  return state.authSpans.permission(trace, check.bind(undefined, state, identity, subject));
}
