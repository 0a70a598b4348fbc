import { ClientError, type Rpc } from "@quorate/client";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import { errorText } from "../../connection/go-error.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../cli/command.js";
import type { Forms } from "../../output/forms.js";
import { hexId } from "../../output/key-values.js";
import type { ProcessIo } from "../../process-io.js";
import { parseLeaseId } from "../lease-id.js";
import { badArguments, fieldsBelowHeader } from "../message-forms.js";
import { leaseField, leaseForms } from "./lease-forms.js";

/**
 * The LeaseKeepAlive stream, used for a single request and response. A renewal is idempotent, so it is declared as a
 * read, which the client retries until a member responds.
 */
const renewOnce: Rpc<LeaseKeepAliveRequest, LeaseKeepAliveResponse> = {
  path: "/etcdserverpb.Lease/LeaseKeepAlive",
  request: LeaseKeepAliveRequest,
  answer: LeaseKeepAliveResponse,
  effect: "read",
};
/** The number of renewals in each TTL period. */
const renewalsPerTtl = 3;
const attemptMinMs = 1_000;
const retryAfterMs = 50;

export const leaseKeepAlive = defineCommand({
  name: "keep-alive",
  usage: "[options] <leaseID>",
  short: "Keeps leases alive (renew)",
  long: "Renews a lease three times per TTL until the command is interrupted. If the lease expires or is revoked, the exit code is 1.",
  flags: { once: { kind: "bool", help: "renew the lease once and exit" } },
  async run(context) {
    const [text = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("lease keep-alive command needs lease ID as argument");
    const id = parseLeaseId(text, "lease ID arg");
    const session = await context.connect();
    if (context.flags.once) return formsOf(await renewOrFail(session, id), id);
    let hasRenewed = false;
    for await (const response of renewals(session, id, context.io)) {
      hasRenewed = true;
      context.print(formsOf(response, id));
    }
    if (context.globals["write-out"] === "simple") {
      context.printText((page) => page.line(`lease ${hexId(id)} expired or revoked.`));
    }
    // If the lease never existed, exit with 0 as etcdctl does.
    if (hasRenewed) throw new CommandFailure(ExitCode.Error, `lease ${hexId(id)} is lost`);
    return undefined;
  },
});

/** @param timeoutMs undefined for the first renewal, when the TTL is not known yet. */
function renew(session: Session, ID: bigint, timeoutMs: number | undefined): Promise<LeaseKeepAliveResponse> {
  return session.client.call(renewOnce, { ID }, { timeoutMs }).catch((error: unknown) => {
    throw timeoutMs === undefined ? session.explainNoResponse(error) : error;
  });
}

async function renewOrFail(session: Session, id: bigint): Promise<LeaseKeepAliveResponse> {
  const response = await renew(session, id, undefined).catch((error: unknown) => {
    if (!(error instanceof ClientError)) throw error;
    throw new CommandFailure(ExitCode.BadConnection, errorText(error), { cause: error });
  });
  if (response.TTL > 0n) return response;
  throw new CommandFailure(ExitCode.BadConnection, "etcdserver: requested lease not found");
}

/** Yields each confirmed renewal. Ends when the lease is gone, or when its TTL has passed without a confirmation. */
async function* renewals(session: Session, id: bigint, io: ProcessIo): AsyncGenerator<LeaseKeepAliveResponse, void> {
  const { clock } = io;
  // The TTL of the last confirmed renewal, and the time until which it guarantees that the lease is alive.
  let alive: { readonly untilMs: number; readonly ttlMs: number } | undefined;
  for (;;) {
    const sentMs = clock.nowMs();
    // Leave time for a further attempt, because another endpoint may respond if this one does not.
    const timeoutMs = alive && Math.max(attemptMinMs, Math.min(alive.untilMs - sentMs, alive.ttlMs / renewalsPerTtl));
    let response: LeaseKeepAliveResponse;
    try {
      response = await renew(session, id, timeoutMs);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      if ((error.code !== "client/deadline" && error.code !== "etcd/deadline-exceeded") || alive === undefined) {
        throw new CommandFailure(ExitCode.BadConnection, errorText(error), { cause: error });
      }
      // No renewal was confirmed within the TTL, so the lease may have expired.
      if (clock.nowMs() >= alive.untilMs) return;
      await new Promise<void>((resolve) => clock.after(retryAfterMs, resolve));
      continue;
    }
    if (response.TTL <= 0n) return;
    yield response;
    const ttlMs = Number(response.TTL) * 1_000;
    alive = { untilMs: sentMs + ttlMs, ttlMs };
    await new Promise<void>((resolve) => clock.after(ttlMs / renewalsPerTtl, resolve));
  }
}

/** Returns a printer of a renewal for each --write-out format. */
function formsOf(response: LeaseKeepAliveResponse, id: bigint): Forms {
  return {
    simple: (page) => page.line(`lease ${hexId(id)} keepalived with TTL(${response.TTL})`),
    fields: fieldsBelowHeader(response.header, (page, options) => {
      page.field("ID", leaseField(response.ID, options)).field("TTL", response.TTL);
    }),
    ...leaseForms(response.header, { ID: response.ID, TTL: response.TTL }),
  };
}
