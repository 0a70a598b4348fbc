import { plainTextResponse, textResponse } from "@quorate/api/http";
import { ClientError, rpcs } from "@quorate/client";
import type { MemberPool } from "../members/member-pool.js";

/** The key that health checks read and watch. It need not exist. */
const probeKey = "a";
const readTimeoutMs = 1_000;
const watchTimeoutMs = 3_000;

/** Errors that only a serving member returns, and that therefore count as healthy. */
const healthyErrorCodes: ReadonlySet<string> = new Set(["etcd/permission-denied", "etcd/user-empty"]);

/** `/health`: whether the members answer a read. */
export async function membersHealth(members: MemberPool): Promise<Response> {
  return healthPage(await checkRead(members));
}

/** `/proxy/health`: whether clients of this proxy can read and watch. */
export async function proxyHealth(members: MemberPool): Promise<Response> {
  return healthPage((await checkRead(members)) ?? (await checkWatch(members)));
}

function healthPage(reason: string | undefined): Response {
  if (reason === undefined) return textResponse('{"health":"true","reason":""}');
  return plainTextResponse(503, `${JSON.stringify({ health: "false", reason })}\n`);
}

async function checkRead({ client }: MemberPool): Promise<string | undefined> {
  try {
    await client.call(rpcs.range, { key: Buffer.from(probeKey) }, { timeoutMs: readTimeoutMs });
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return healthyErrorCodes.has(error.code) ? undefined : `GET ERROR:${error.message}`;
  }
}

async function checkWatch({ client }: MemberPool): Promise<string | undefined> {
  const timeout = AbortSignal.timeout(watchTimeoutMs);
  const watch = client.text.watch(probeKey, { signal: timeout });
  try {
    // Resolves once a member has created the watcher.
    await watch.ready;
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return healthyErrorCodes.has(error.code) ? undefined : "WATCH TIMEOUT";
  } finally {
    watch.cancel();
  }
}
