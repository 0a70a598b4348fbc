// Maps the frames of a V8 CPU profile from the server's bundle back to source files.
import { existsSync, readFileSync } from "node:fs";
import type { Profiler, Runtime } from "node:inspector";
import { pathToFileURL } from "node:url";
import { originalPosition, parseLineMap } from "../../apps/server/dist/lifecycle/process/bundle-line-map.js";

export type Place = Readonly<{ url: string; line: number }>;

/** `caller` is the frame itself or, for a native function or a built-in, the nearest frame that has a file. */
export type SelfTime = Readonly<{ callFrame: Runtime.CallFrame; caller: Runtime.CallFrame; us: number }>;

const bundle = new URL("../../apps/server/dist/bundle/", import.meta.url).href;
const tables = new Map<string, ReturnType<typeof parseLineMap>>();

/** The file and line that a frame had before it was bundled. */
export function placeOf({ url: name, lineNumber }: Runtime.CallFrame): Place {
  const url = name.startsWith("/") ? pathToFileURL(name).href : name; // Cached code has a path instead of a URL.
  const line = lineNumber + 1;
  if (!url.startsWith(bundle)) return { url, line };
  const table = new URL(`${url}.places.json`);
  if (!tables.has(url)) tables.set(url, existsSync(table) ? parseLineMap(readFileSync(table)) : undefined);
  const places = tables.get(url);
  const found = places === undefined ? undefined : originalPosition(places, line);
  return found === undefined ? { url, line } : { url: new URL(found.source, bundle).href, line: found.line };
}

/** The self time of each node of a profile, except for the profiler's own. */
export function selfTimesOf({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): SelfTime[] {
  const parents = new Map(nodes.flatMap((node) => (node.children ?? []).map((child) => [child, node] as const)));
  const times = new Map<number, number>();
  for (const [i, id] of samples.entries()) times.set(id, (times.get(id) ?? 0) + (timeDeltas[i] ?? 0));
  return nodes.flatMap((node) => {
    const [{ callFrame }, us] = [node, times.get(node.id)];
    if (us === undefined || callFrame.url === "node:inspector") return [];
    let above: Profiler.ProfileNode | undefined = node;
    while (above !== undefined && above.callFrame.url === "") above = parents.get(above.id);
    return [{ callFrame, caller: above?.callFrame ?? callFrame, us }];
  });
}
