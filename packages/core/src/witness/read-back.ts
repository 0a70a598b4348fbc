// Checks that both voters see the same witness store: one stores an object, and asks its peer to read it back. The
// request and its response are JSON.
import { messageOf } from "@quorate/common/internal";
import type { WitnessLink } from "./witness-link.js";

/** `record` is the number of the latest record that the requesting member knows. */
export type ReadBackRequest = Readonly<{ name: string; text: string; record: number }>;

/**
 * `outdated`: the name exists in the peer's store, but a read does not return the text. A cache can cause that.
 * `created`: the peer could create the same name, so both members could also create the same record.
 */
export type ReadBackResponse = Readonly<{ outcome: "read" | "outdated" | "created" } | { error: string }>;

export const toJson = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
export const fromJson = <T>(bytes: Uint8Array): T => JSON.parse(Buffer.from(bytes).toString()) as T;

/** Serves a read-back request. It never rejects. */
export async function readBack(link: WitnessLink, { name, text, record }: ReadBackRequest): Promise<ReadBackResponse> {
  const { client } = link;
  if (!new RegExp(`^${client.address.id}/check-[0-9a-f-]+$`).test(name)) return { error: "it has another witness" };
  try {
    const bytes = await client.read(name);
    if (bytes !== undefined) {
      if (Buffer.from(bytes).toString() !== text) return { outcome: "outdated" };
      // Behind a cache that remembers a missing name, a member would try to claim a number that is taken.
      const isBehind = (client.latest?.number ?? 0) < record && (await client.refresh()).number < record;
      return isBehind ? { error: `it does not find record ${record}` } : { outcome: "read" };
    }
    // A member that finds no records, as on an unmounted share, cannot claim. It must not keep the other from claiming.
    await link.read({ testsWrite: false });
    if (link.problem !== undefined) return { error: link.problem };
    return { outcome: (await client.create(name, Buffer.from("created by the peer\n"))) ? "created" : "outdated" };
  } catch (error) {
    return { error: messageOf(error) };
  }
}
