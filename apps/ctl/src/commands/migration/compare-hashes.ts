import { rpcs } from "@quorate/client";
import { errorText } from "../../connection/go-error.js";
import { nameOf, orFailure, type Reached, type Survey } from "./survey.js";

/** Hashing a large database takes minutes. */
const hashMs = 300_000;
const attemptsMax = 4;

/** The voters' hashes at one revision, or why there are none. Learners do not serve HashKV. */
export type Hashes =
  | Readonly<{ revision: bigint; hashes: ReadonlyMap<Reached, number> }>
  | Readonly<{ reason: string }>;

/** Compares while clients write and compact. */
export async function compareHashes(survey: Survey): Promise<Hashes> {
  const voters = survey.reached.filter(({ member }) => !member.isLearner);
  let outcome: Hashes = { reason: "no voting member responds" };
  for (let attempt = 0; attempt < attemptsMax && voters.length > 0 && "reason" in outcome; attempt++) {
    // An idle store can be compacted at its last revision, which etcd 3.4 hashes only as "the latest".
    outcome = await hashOnce(survey, voters, attempt % 2 === 1);
  }
  return outcome;
}

/** A linearizable read: afterwards the member has applied everything that was committed before. */
export function readThrough({ session, timeoutMs }: Survey, { endpoint }: Reached) {
  const request = { key: Buffer.from("health"), countOnly: true };
  return orFailure(session.client.call(rpcs.range, request, { endpoint, timeoutMs }));
}

async function hashOnce(survey: Survey, voters: readonly Reached[], isLatest: boolean): Promise<Hashes> {
  const revisions: bigint[] = [];
  for (const voter of voters) {
    const read = await readThrough(survey, voter);
    if (read instanceof Error) return { reason: `${nameOf(voter)}: ${errorText(read)}` };
    revisions.push(read.header?.revision ?? 0n);
  }
  const [first = 0n] = revisions;
  const request = { revision: isLatest ? 0n : first };
  const answers = await Promise.all(
    voters.map(async (voter) => {
      const options = { endpoint: voter.endpoint, timeoutMs: Math.max(hashMs, survey.timeoutMs) };
      return { voter, answer: await orFailure(survey.session.client.call(rpcs.hashKv, request, options)) };
    }),
  );
  const hashes = new Map<Reached, number>();
  const spans = new Set<string>();
  let revision = first;
  for (const { voter, answer } of answers) {
    if (answer instanceof Error) return { reason: `${nameOf(voter)}: ${errorText(answer)}` };
    if (isLatest) revision = answer.header?.revision ?? 0n;
    hashes.set(voter, answer.hash);
    spans.add(`${answer.compactRevision} to ${revision}`);
  }
  return spans.size === 1
    ? { revision, hashes }
    : { reason: `they cover different revisions: ${[...spans].join(", ")}` };
}
