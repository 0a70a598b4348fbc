// Copy this file into your application. README.md says what it guarantees.
import { type Client, json, prefixed, text } from "@quorate/client";

/**
 * Runs `job` on one of the replicas that call this function with the same `name` and `due` time.
 * The other replicas wait, and one of them repeats the job if it fails or its replica crashes.
 * @param job must stop when its signal aborts, because another replica can then begin.
 * @returns whether this replica has run the job.
 */
export async function runOnce(
  client: Client,
  { name, due }: { name: string; due: Date },
  job: (signal: AbortSignal) => Promise<void>,
): Promise<boolean> {
  // The lock keeps runs from overlapping. If its holder crashes, the lock is free again after the TTL.
  await using lock = await client.lock(`jobs/lock/${name}`, { ttlSeconds: 10 });
  const { signal } = lock;

  // A lock alone is not enough: each replica would get it in turn, and run the job again.
  const completed = client.keyspace({ key: prefixed("jobs/completed/", text), value: json<number>() });
  const last = await completed.get(name, { signal });
  if (last !== undefined && last.value >= due.getTime()) return false;

  await job(signal);
  // The job may have returned early because of the signal, while the cluster still holds the lock for this replica.
  signal.throwIfAborted();

  // This write fails if the lock was lost, so a late replica cannot overwrite the record of a newer run.
  await client.transact(async (view) => view.put(completed, name, due.getTime()), { lock });
  return true;
}
