import type { Finding } from "./finding.js";
import type { ReachedMember, ClusterSurvey } from "./survey.js";

/** etcd keeps this many events of the v2 store for watches. */
const historyEvents = 1000;
/** A watch returns a past event immediately, so this timeout indicates the end of the event history. */
const eventTimeoutMs = 2000;
/** The sentence that is appended if the check is inconclusive. */
const fallback = "Quorate refuses to take over a store that has any.";

type V2Page = Readonly<{ node?: { key?: string; modifiedIndex?: number; nodes?: readonly { key: string }[] } }>;

/** Whether the etcd members hold keys, users or roles of the v2 API. */
export async function v2Finding(survey: ClusterSurvey): Promise<Finding> {
  const finding = (result: Finding["result"], message: string): Finding => ({ check: "v2-keys", result, message });
  const v2Members = survey.reached.filter(({ runs, status }) => runs === "etcd" && /^3\.[0-5]\./.test(status.version));
  if (v2Members.length === 0) return finding("ok", "No member runs a release that can hold v2 keys.");
  for (const v2Member of v2Members) {
    const root = await survey.fetch(v2Member, "/v2/keys/");
    const node = nodeOf(root?.body);
    if (node === undefined) continue;
    // The index of the v2 store, which counts its writes.
    const writes = Number(root?.headers["x-etcd-index"] ?? 0);
    const keys = node.nodes?.map(({ key }) => key) ?? [];
    if (keys.length === 0) keys.push(...(await hiddenKeys(survey, v2Member, writes)));
    if (keys.length > 0) {
      const examples = keys.slice(0, 5).join(", ");
      return finding(
        "unsafe",
        `Quorate has no v2 API, and there are v2 keys (${examples}). Copy them to v3 and delete them.`,
      );
    }
    if (await hasAccounts(survey, v2Member))
      return finding("unsafe", "There are users or roles of the v2 API. Delete them.");
    if (writes <= historyEvents) return finding("ok", "None.");
    return finding(
      "warning",
      `None found, but etcd does not show hidden keys (/_name) from before its last ${historyEvents} v2 writes. ${fallback}`,
    );
  }
  return finding("warning", `Cannot tell, because no member lets this client list them (--enable-v2). ${fallback}`);
}

/** A listing leaves out names that begin with an underscore, but the history of events has them. */
async function hiddenKeys(survey: ClusterSurvey, v2Member: ReachedMember, writes: number): Promise<string[]> {
  const names = new Set<string>();
  for (let index = Math.max(1, writes - historyEvents + 1); index <= writes;) {
    const event = await survey.fetch(v2Member, `/v2/keys/?wait=true&recursive=true&waitIndex=${index}`, eventTimeoutMs);
    const { key, modifiedIndex = 0 } = nodeOf(event?.body) ?? {};
    if (key === undefined) break;
    const name = key.split("/")[1];
    if (name?.startsWith("_")) names.add(name);
    index = Math.max(index, modifiedIndex) + 1;
  }
  const present: string[] = [];
  for (const name of names) {
    if ((await survey.fetchText(v2Member, `/v2/keys/${encodeURIComponent(name)}`)) !== undefined)
      present.push(`/${name}`);
  }
  return present;
}

/** Whether the v2 API has users or roles. The root role is ignored, because etcd lists it without storing it. */
async function hasAccounts(survey: ClusterSurvey, v2Member: ReachedMember): Promise<boolean> {
  const [users, roles] = [
    await survey.fetchText(v2Member, "/v2/auth/users"),
    await survey.fetchText(v2Member, "/v2/auth/roles"),
  ];
  return /"user":/.test(users ?? "") || /"role":"(?!root")/.test(roles ?? "");
}

function nodeOf(page: string | undefined): V2Page["node"] {
  try {
    return (JSON.parse(page ?? "") as V2Page).node;
  } catch {
    return undefined;
  }
}
