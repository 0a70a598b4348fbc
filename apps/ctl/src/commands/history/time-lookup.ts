// Asks the members which revision was current at a time. Only Quorate members know that.
import { ClientError, rpcs } from "@quorate/client";
import type { Session } from "../../connection/session.js";
import type { ProcessIo } from "../../process-io.js";
import { type TimePoint, timeLookupFailure } from "./history-point.js";

/**
 * A time is rejected if the clock skew to the member exceeds both `skewMinMs` and the fraction `skewShare` of its age.
 */
const skewMinMs = 2_000;
const skewShare = 0.01;

type Options = { readonly timeoutMs: number; readonly io: Pick<ProcessIo, "now"> };

/**
 * Returns the first and the last revision that may have been current at a time. Nothing tells which clock the time was
 * read from, so the result holds for that of this machine and for those of the members.
 * @throws CommandFailure if the members cannot tell, or ClientError.
 */
export async function revisionsAt(
  session: Session,
  { text, atMs }: TimePoint,
  { timeoutMs, io }: Options,
): Promise<{ min: bigint; max: bigint }> {
  const sentMs = io.now().getTime();
  const response = await fetchRevisionsAt(session, atMs, timeoutMs);
  const memberMs = Number(response.nowUs / 1000n);
  const [behindMs, aheadMs] = [Math.max(0, sentMs - memberMs), Math.max(0, memberMs - io.now().getTime())];
  const skewMs = Math.max(behindMs, aheadMs);
  if (skewMs > Math.max(skewMinMs, (sentMs - atMs) * skewShare)) {
    throw timeLookupFailure(`the clocks of this machine and of the member differ by ${Math.round(skewMs / 1000)}s`);
  }
  const spreadMs = Number(response.clockSpreadUs / 1000n);
  const [firstMs, lastMs] = [atMs - behindMs - spreadMs, atMs + aheadMs + spreadMs];
  const lookUp = (timeMs: number) => (timeMs === atMs ? response : fetchRevisionsAt(session, timeMs, timeoutMs));
  const [first, last] = [await lookUp(firstMs), await lookUp(lastMs)];
  // A member of release 0.7.0 or earlier sends no bounds. Its revision can include changes up to the end of the second.
  const min = first.revisionAtMin || (first.revisionAt && (await lookUp(firstMs - (firstMs % 1000) - 1)).revisionAt);
  const max = last.revisionAtMax || last.revisionAt;
  if (min > 0n && max >= min) return { min, max };
  throw timeLookupFailure(`no member remembers which revision was the newest at ${text}`);
}

async function fetchRevisionsAt(session: Session, atMs: number, timeoutMs: number) {
  try {
    return await session.client.call(rpcs.changes, { atUs: BigInt(Math.max(1, atMs)) * 1000n }, { timeoutMs });
  } catch (error) {
    const code = error instanceof ClientError ? error.code : undefined;
    if (code === "etcd/unimplemented") throw timeLookupFailure("this server does not know when revisions were made");
    if (code === "etcd/permission-denied")
      throw timeLookupFailure("permission denied: looking up a time needs the root role");
    throw error;
  }
}
