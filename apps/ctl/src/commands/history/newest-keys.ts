import type { KeyValue } from "@quorate/proto";

/** Returns the `limit` keys that were modified last, newest first. Keys of one revision keep their order. */
export async function newestKeys(pairs: AsyncIterable<KeyValue>, limit: number): Promise<Uint8Array[]> {
  let kept: Pick<KeyValue, "key" | "modRevision">[] = [];
  const newest = () => kept.sort((one, other) => Number(other.modRevision - one.modRevision)).slice(0, limit);
  for await (const { key, modRevision } of pairs) {
    // The copy does not keep the response in memory.
    if (kept.push({ key: Uint8Array.from(key), modRevision }) > 2 * limit) kept = newest();
  }
  return newest().map(({ key }) => key);
}
