// Follows the section on Kubernetes in docs/tracing.md, on three members with TLS and authentication.
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { type ExportedSpan, SpanCollector } from "@quorate/tests-chaos";
import { SecureCluster } from "@quorate/tests-compat";
import { check, eventually, makeIdentity, makeKubeconfig, memberBinary, until } from "@quorate/tests-harness";
import { ApiServer } from "./api-server.js";

type Scene = { readonly spans: readonly ExportedSpan[]; readonly ctl: (...words: string[]) => Promise<string> };
/** What differs from the page. */
type Changes = { readonly memberFlags?: readonly string[]; readonly apiServerRate?: number };

const run = promisify(execFile);
const page = readFileSync(new URL("../../../../docs/tracing.md", import.meta.url), "utf8");
const section = page.split(/^## /m).find((text) => text.startsWith("Kubernetes\n")) ?? "";
const members = ["m1", "m2", "m3"];
const txn = "etcdserverpb.KV/Txn";

function quote(pattern: RegExp): string {
  const text = pattern.exec(section)?.[1];
  if (text === undefined) throw new Error(`the section on Kubernetes in docs/tracing.md has no ${pattern}`);
  return text;
}

const block = (language: string): string => quote(new RegExp(`^\`{3}${language}\n(.*?)\n\`{3}$`, "ms"));

export async function checkTracing(directory: string): Promise<void> {
  await check("one kubectl request is one trace, down to the sync of each member", () =>
    afterCommand(directory, {}, async (scene) => {
      await eventually(() => requireWholeTrace(scene.spans));
      await requireSlowestInBoth(scene);
    }),
  );
  const changes = { memberFlags: ["--distributed-tracing-sampling-rate=1000000"], apiServerRate: 0 };
  await check("members do not sample what the API server has not sampled", () =>
    afterCommand(directory, changes, async ({ spans, ctl }) => {
      // Members export their spans in order, so those of the command would precede those of this deletion.
      await ctl("del", "/registry/configmaps/default/greeting");
      await eventually(() => {
        const deletion = spans.find(({ name }) => name === "etcdserverpb.KV/DeleteRange");
        deepEqual(syncedAt(spans.filter(({ traceId }) => traceId === deletion?.traceId)), members);
      });
      equal(spans.filter(({ name }) => name === txn).length, 0);
    }),
  );
}

/** Starts the members and the API server with the page's settings, and runs the page's command. */
async function afterCommand(parent: string, changes: Changes, work: (scene: Scene) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(join(parent, "tracing-"));
  using collector = await SpanCollector.start();
  const setting = (language: string) => block(language).replace("localhost:4317", collector.address);
  // A busy machine does not cause an election with these times.
  const patience = ["--heartbeat-interval=500", "--election-timeout=5000"];
  const flags = [...setting("properties").split("\n"), ...patience, ...(changes.memberFlags ?? [])];
  await using cluster = await SecureCluster.launch({ users: [], optionsOf: () => ({ flags }) });
  const { certificates } = cluster;
  const urls = cluster.members.map(({ clientUrl }) => clientUrl);
  const access = [`--cacert=${certificates.ca}`, `--cert=${certificates.cert}`, `--key=${certificates.key}`];
  const common = [`--endpoints=${urls}`, "--dial-timeout=60s", "--command-timeout=60s", ...access];
  const program = join(dirname(memberBinary()), "quoratectl");
  const ctl = async (...words: string[]) => (await run(program, [...common, ...words])).stdout;
  // The certificate names the user `member`.
  for (const user of ["root", "member"]) {
    await ctl("user", "add", user, "--no-password");
    await ctl("user", "grant-role", user, "root");
  }
  await ctl("auth", "enable");

  const configuration = setting("yaml").replace(/(?<=PerMillion: )\d+/, (rate) => `${changes.apiServerRate ?? rate}`);
  writeFileSync(join(directory, "tracing.yaml"), configuration);
  const identity = makeIdentity(directory, certificates);
  const serverFlags = [quote(/`(--tracing-.*?)`/), "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"];
  await using server = await ApiServer.launch(identity, { urls, certificates }, serverFlags);
  await until("the default namespace", () => server.client.ask("GET", "/api/v1/namespaces/default"));
  const env = { ...process.env, KUBECONFIG: join(directory, "kubeconfig"), KUBECACHEDIR: join(directory, "cache") };
  writeFileSync(env.KUBECONFIG, makeKubeconfig(identity, server.url));
  await run("sh", ["-ec", block("sh")], { env });
  await work({ spans: collector.spans, ctl });
}

function requireWholeTrace(spans: readonly ExportedSpan[]): void {
  const isOfKubectl = ({ attributes }: ExportedSpan) => attributes.get("user_agent.original")?.startsWith("kubectl/");
  const [request, ...others] = spans.filter((span) => span.name.startsWith("POST") && isOfKubectl(span));
  ok(request !== undefined && others.length === 0, "kubectl has not sent exactly one POST");
  const trace = spans.filter(({ traceId }) => traceId === request.traceId);
  const ancestorsOf = ({ parentId }: ExportedSpan): ExportedSpan[] =>
    trace.filter(({ spanId }) => spanId === parentId).flatMap((parent) => [parent, ...ancestorsOf(parent)]);
  const below = (top: ExportedSpan) => trace.filter((span) => ancestorsOf(span).includes(top));

  const rpc = below(request).find(({ name, service }) => name === txn && service === "etcd");
  ok(rpc !== undefined, "no member's RPC is below the request");
  deepEqual(syncedAt(below(rpc)), members);
  equal(trace.filter((span) => ancestorsOf(span).length === 0).length, 1, "the trace has several roots");

  // The page's tree omits spans, and another member may lead, so each of its lines only has to be below its parent.
  const candidates = [trace];
  for (const line of block("text").split("\n")) {
    const [, indent = "", name, at = ""] = /^( *)(.*?) {2,}(\S+)$/.exec(line) ?? [];
    const service = members.includes(at) ? "etcd" : at;
    const found = candidates[indent.length / 2]?.filter((span) => span.name === name && span.service === service);
    ok(found?.length, `the trace lacks "${line}", and has ${trace.map((span) => span.name).join(", ")}`);
    candidates[indent.length / 2 + 1] = found.flatMap(below);
  }
}

/** The members that have a sync among these spans. */
function syncedAt(spans: readonly ExportedSpan[]): string[] {
  return spans.flatMap(({ name, at }) => (name === "wal.sync" ? [at] : [])).toSorted();
}

/** The members remember their slowest transaction under the ID that it has in the collector. */
async function requireSlowestInBoth({ spans, ctl }: Scene): Promise<void> {
  const [{ id }] = JSON.parse(await ctl("trace", `--method=${txn}`, "--limit=1", "-wjson")).traces;
  const exported = /^Exported as trace (\w+)$/m.exec(await ctl("trace", id))?.[1];
  ok(exported !== undefined, "quoratectl does not name the exported trace");
  await until("the API server's part of that trace", () =>
    spans.some(({ traceId, service }) => traceId === exported && service === "apiserver"),
  );
  match(await ctl("trace", exported), /^etcdserverpb\.KV\/Txn +m\d/m);
}
