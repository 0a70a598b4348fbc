// What monitoring systems, the console and an operator's commands ask for.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { text } from "node:stream/consumers";
import type { AuthenticateResponse, TracesResponse, TxnResponse } from "@quorate/proto";
import { eventually, type MemberProcess } from "@quorate/tests-harness";
import type { Stage } from "./stage.ts";
import { bytes, repeat, type Workload, yearSeconds } from "./workload.ts";

type HttpCall = Readonly<{ statuses?: readonly number[]; headers?: Record<string, string>; body?: string }>;

/** On a new connection from a new address. */
async function http(stage: Stage, url: string, { statuses = [200], headers, body }: HttpCall = {}): Promise<void> {
  const { address, program } = stage.newOrigin();
  const options = {
    agent: false,
    method: body === undefined ? "GET" : "POST",
    localAddress: address,
    headers: { "user-agent": program, ...headers },
    secureContext: stage.namelessContext,
  };
  const [response] = await once(
    (url.startsWith("https:") ? httpsRequest : httpRequest)(url, options).end(body),
    "response",
  );
  const page = await text(response);
  assert.ok(statuses.includes(response.statusCode), `${url} has responded with ${response.statusCode}: ${page}`);
}

async function trace(stage: Stage, member: MemberProcess): Promise<void> {
  const connection = stage.at(member);
  const traced = () => {
    const traceparent = `00-${randomBytes(16).toString("hex")}-${randomBytes(8).toString("hex")}-01`;
    return { headers: { traceparent, "quorate-trace": "1" } };
  };
  const key = bytes("traced");
  const { header } = await connection.call<TxnResponse>("KV/Put", { key, value: bytes(stage.newName()) }, traced());
  await connection.call("KV/Range", { key }, traced());
  await connection.call("Insight/Changes", { revisions: [header?.revision] });
  const [newest] = (await connection.call<TracesResponse>("Insight/Traces", { limit: 1n })).traces;
  // With histories this small, another request may have replaced it by now.
  await connection.attempt("Insight/Trace", { id: newest?.id ?? "" });
}

const requests = ["Diagnose", "Top", "BackupStatus", "IntegrityStatus"].map((name) => `Insight/${name}`);
const states = ["Maintenance/Status", "Migration/Status", "Witness/Status", "Health/Check", "Health/List"];

async function monitor(stage: Stage, member: MemberProcess, token: string): Promise<void> {
  const [connection, metricsUrl] = [stage.at(member), stage.metricsUrlOf(member)];
  using health = connection.stream("Health/Watch", [{}]);
  const body = JSON.stringify({ key: bytes(stage.newName()).toString("base64") });
  await Promise.all([
    http(stage, `${metricsUrl}/metrics?quorate`),
    // A busy machine can make a member report that it is not ready.
    ...["livez", "readyz", "health"].map((path) => http(stage, `${metricsUrl}/${path}`, { statuses: [200, 503] })),
    http(stage, `${metricsUrl}/${stage.newName()}`, { statuses: [404] }),
    http(stage, `${member.clientUrl}/console/`),
    http(stage, `${member.clientUrl}/v3/kv/range`, { headers: { authorization: token }, body }),
    ...[...requests, ...states].map((method) => connection.call(method)),
    connection.finish("Insight/DiskUsage"),
    trace(stage, member),
    health.first,
  ]);
}

export const monitoring: Workload = {
  name: "monitoring",
  repetition:
    "a scrape, probes, the console's page and a JSON request from new addresses, a diagnosis, each status, and two exported traces",
  perYear: yearSeconds / 10,
  quick: 8,
  full: 50,
  async run(stage, repetitions) {
    const account = { name: "root", password: "root" };
    const root = stage.at(stage.observed[0]);
    const { token } = await eventually(() => root.call<AuthenticateResponse>("Auth/Authenticate", account));
    await Promise.all(stage.observed.map((member) => repeat(repetitions, 1, () => monitor(stage, member, token))));
    await eventually(() => root.call("Auth/UserChangePassword", account)); // This ends the token.
  },
};
