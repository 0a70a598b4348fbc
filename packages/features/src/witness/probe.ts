// Checks that an object store can be a witness. That needs an atomic create-if-absent that both voters see. They race
// to create the same objects, and then compare what they read.
import { messageOf } from "@quorate/common/internal";
import type { WitnessClient } from "@quorate/core/witness";

const objectNames = ["probe-1", "probe-2", "probe-3", "probe-4"];

/** For each object: the contents of this member's successful creations, and the content that it then read. */
export type ProbeResult = Readonly<
  { outcomes: readonly Readonly<{ created: readonly string[]; content: string }>[] } | { error: string }
>;

/**
 * Makes this member's attempts to create the objects. It never rejects. @param author text that identifies this member.
 */
export async function probe(client: WitnessClient, author: string): Promise<ProbeResult> {
  const race = async (name: string) => {
    const path = `${client.address.id}/${name}`;
    const create = async (text: string): Promise<string[]> =>
      (await client.create(path, Buffer.from(text))) ? [text] : [];
    // A store may fail one of two concurrent creations. The third, separate attempt shows any persistent error.
    const racing = [1, 2].map((attempt) => create(`${author} ${attempt}`).catch(() => []));
    const created = [...(await Promise.all(racing)).flat(), ...(await create(`${author} 3`))];
    return { created, content: Buffer.from((await client.read(path)) ?? []).toString() };
  };
  try {
    // Without the permission to list, S3 reports a missing object as an error.
    await client.read(`${client.address.id}/absent`);
    return { outcomes: await Promise.all(objectNames.map(race)) };
  } catch (error) {
    return { error: messageOf(error) };
  }
}

/** @returns why the store is unfit. */
export function evaluateProbes(
  results: readonly Readonly<{ member: string; result: ProbeResult }>[],
): string | undefined {
  const views = [];
  for (const { member, result } of results) {
    if ("error" in result) return `member ${member} cannot use the witness: ${result.error}`;
    views.push(result.outcomes);
  }
  const overwrites = "the store does not refuse a second creation of one name, so it cannot be a witness";
  if (views.flat().some(({ created }) => created.length > 1)) return overwrites;
  if (views.flat().some(({ content }) => content === ""))
    return "the store does not return an object that was just created";
  for (const at of objectNames.keys()) {
    const outcomes = views.map((view) => view[at]);
    if (new Set(outcomes.map((one) => one?.content)).size > 1)
      return "the two members do not see the same store at this URL";
    if (outcomes.some((one) => one?.created.some((text) => text !== one.content))) return overwrites;
  }
  return undefined;
}
