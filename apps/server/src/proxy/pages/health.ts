import { ClientError, rpcs } from "@quorate/client";
import { errorText, text } from "../../api/http/answers.js";
import type { Members } from "../members/members.js";

/** The key that health checks read and watch. It need not exist. */
const someKey = "a";
const readMs = 1_000;
const watchMs = 3_000;

/** Errors that only a serving member returns, and that therefore count as healthy. */
const answered: ReadonlySet<string> = new Set(["etcd/permission-denied", "etcd/user-empty"]);

/** `/health`: whether the members answer a read. */
export async function membersHealth(members: Members): Promise<Response> {
  return healthPage(await whyUnread(members));
}

/** `/proxy/health`: whether clients of this proxy can read and watch. */
export async function proxyHealth(members: Members): Promise<Response> {
  return healthPage((await whyUnread(members)) ?? (await whyUnwatched(members)));
}

function healthPage(reason: string | undefined): Response {
  if (reason === undefined) return text('{"health":"true","reason":""}');
  return errorText(503, `${JSON.stringify({ health: "false", reason })}\n`);
}

async function whyUnread({ client }: Members): Promise<string | undefined> {
  try {
    await client.call(rpcs.range, { key: Buffer.from(someKey) }, { timeoutMs: readMs });
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return answered.has(error.code) ? undefined : `GET ERROR:${error.message}`;
  }
}

async function whyUnwatched({ client }: Members): Promise<string | undefined> {
  const over = AbortSignal.timeout(watchMs);
  const watch = client.text.watch(someKey, { signal: over });
  try {
    await watch.ready;
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return answered.has(error.code) ? undefined : "WATCH TIMEOUT";
  } finally {
    watch.cancel();
  }
}
