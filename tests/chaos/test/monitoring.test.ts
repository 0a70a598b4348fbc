import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout } from "node:timers/promises";
import { createClient } from "@quorate/client";
import { eventually, MemberProcess } from "@quorate/tests-harness";
import { parse } from "yaml";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ChaosCluster } from "../src/index.js";
import { namesIn, seriesIn } from "./support/queries.js";
import { SpanCollector } from "../src/span-collector.js";

/** What Prometheus adds to each series, and what it makes itself. */
const addedLabels = ["job", "instance"];
const ownSeries: readonly [string, ReadonlyMap<string, string>[]][] = [["up", [new Map()]]];

type Target = { expr: string; legendFormat?: string };
type Panel = { title: string; description?: string; targets?: Target[] };
type Rule = {
  alert: string;
  expr: string;
  for?: string;
  labels: { severity: string };
  annotations: { summary: string; description: string; runbook_url: string };
};

const read = (path: string): string => readFileSync(new URL(`../../../contrib/${path}`, import.meta.url), "utf8");
const { panels, templating } = JSON.parse(read("grafana/quorate.json")) as {
  panels: Panel[];
  templating: { list: { name: string }[] };
};
const { groups } = parse(read("prometheus/alerts.yml")) as { groups: { name: string; rules: Rule[] }[] };
const rules = groups.flatMap((group) => group.rules);

let series: Map<string, ReadonlyMap<string, string>[]>;

/** What is asked for and does not exist. */
function missingIn(query: string, shown: readonly string[]): string[] {
  const { asked, groupedBy } = namesIn(query);
  expect(asked.length).toBeGreaterThan(0);
  const labels = new Set(addedLabels);
  const missing: string[] = [];
  for (const { metric, matchers } of asked) {
    const found = series.get(metric) ?? [];
    if (found.length === 0) missing.push(metric);
    for (const one of found) for (const label of one.keys()) labels.add(label);
    for (const { label, is, value } of matchers) {
      if (addedLabels.includes(label)) continue;
      const isThere = found.some((one) => (is === "=" ? one.get(label) === value : one.has(label)));
      if (!isThere) missing.push(`${metric}{${label}${is}"${value}"}`);
    }
  }
  return [...missing, ...[...groupedBy, ...shown].filter((label) => !labels.has(label))];
}

describe("what contrib/ has for Prometheus and Grafana", () => {
  let cluster: ChaosCluster;
  let archive: string;
  beforeAll(async () => {
    archive = mkdtempSync(`${tmpdir()}/quorate-archive-`);
    cluster = await ChaosCluster.start({
      size: 2,
      flags: ["--metrics-prefixes=/a/", `--backup-url=file://${archive}`, "--auto-tls", "--audit-log=/dev/null"],
    });
    const [first] = cluster.members.map(({ process }) => process.clientUrl);
    mkdirSync(`${archive}/.witness`);
    const post = async (path: string, body: object): Promise<void> => {
      const response = await fetch(first + path, { method: "POST", body: JSON.stringify(body) });
      expect(response.status, await response.text()).toBe(200);
    };
    // It is refused while a member does not respond in time.
    await eventually(() => post("/quorate/v1/witness/add", { url: `file://${archive}/.witness` }));
    await post("/quorate/v1/quota/set", { prefix: btoa("/a/"), keys_limit: 5, bytes_limit: 1 << 20 });
    for (const alarm of ["NOSPACE", "CORRUPT"]) {
      await post("/v3/maintenance/alarm", { action: "ACTIVATE", memberID: "1", alarm });
    }
    const readAll = async (): Promise<string> => {
      const pages = cluster.members.map(({ process }) => fetch(`${process.clientUrl}/metrics?quorate`));
      return (await Promise.all((await Promise.all(pages)).map((page) => page.text()))).join("");
    };
    let text = await readAll();
    while (!text.includes("quorate_peer_clock_difference_seconds{")) {
      await setTimeout(500); // members measure their links a moment after the start
      text = await readAll();
    }
    const alerts = rules.map(({ alert }) => new Map(Object.entries({ alertname: alert, alertstate: "firing" })));
    series = new Map([...ownSeries, ["ALERTS", alerts], ...seriesIn(text)]);
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    rmSync(archive, { recursive: true });
  });

  it("asks in each panel only for metrics and labels that a member has", () => {
    const targets = panels.flatMap(({ title, targets = [] }) => targets.map((target) => ({ title, ...target })));
    expect(targets.length).toBeGreaterThan(20);
    for (const { title, expr, legendFormat = "" } of targets) {
      const shown = [...legendFormat.matchAll(/\{\{(\w+)\}\}/g)].map(([, label = ""]) => label);
      expect([title, ...missingIn(expr, shown)]).toEqual([title]);
    }
    const variables = new Set(["__rate_interval", "__all", ...templating.list.map(({ name }) => name)]);
    const used = [...JSON.stringify(panels).matchAll(/\$\{?(\w+)/g)].map(([, name = ""]) => name);
    expect(used.filter((name) => !variables.has(name))).toEqual([]);
  });

  it("alerts only by metrics and labels that a member has, and says what to do", () => {
    expect(rules.length).toBeGreaterThan(10);
    expect(new Set(rules.map(({ alert }) => alert)).size).toBe(rules.length);
    for (const { alert, expr, for: time = "0s", labels, annotations, ...others } of rules) {
      const shown = [...JSON.stringify(annotations).matchAll(/\$labels\.(\w+)/g)].map(([, label = ""]) => label);
      expect([alert, ...missingIn(expr, shown)]).toEqual([alert]);
      expect([others, Object.keys(labels)]).toEqual([{}, ["severity"]]);
      expect([time, labels.severity]).toEqual([
        expect.stringMatching(/^\d+[smh]$/),
        expect.stringMatching(/^(critical|warning)$/),
      ]);
      for (const text of [annotations.summary, annotations.description]) expect(text).toMatch(/^[A-Z{].*\.$/);
    }
  });

  it("links each alert to a section of the manual, and mutes it only by alerts that exist", () => {
    const names = rules.map(({ alert }) => alert);
    for (const { expr, annotations } of rules) {
      const [page, anchor] = annotations.runbook_url.split("#");
      const headings = read(`../${page}`).match(/(?<=^#+ ).*/gm) ?? [];
      const anchors = headings.map((text) =>
        text
          .toLowerCase()
          .replaceAll(" ", "-")
          .replace(/[^\w-]/g, ""),
      );
      expect(anchors).toContain(anchor);
      for (const cause of /alertname=~"Quorate\((.*?)\)"/.exec(expr)?.[1]?.split("|") ?? [])
        expect(names).toContain(`Quorate${cause}`);
    }
  });

  it("never mutes a critical alert by a warning", () => {
    const warnings = rules.filter(({ labels }) => labels.severity === "warning").map(({ alert }) => alert);
    for (const { alert, expr } of rules.filter(({ labels }) => labels.severity === "critical"))
      for (const [, causes] of expr.matchAll(/alertname=~?"(.*?)"/g))
        expect([alert, ...warnings.filter((name) => new RegExp(`^${causes}$`).test(name))]).toEqual([alert]);
  });

  it("would notice a name that does not exist", () => {
    expect(missingIn('sum by (nobody) (rate(etcd_no_such_total{a="b"}[5m]))', [])).toEqual([
      "etcd_no_such_total",
      'etcd_no_such_total{a="b"}',
      "nobody",
    ]);
    expect(missingIn('etcd_server_request_duration_seconds_count{type="Pet"}', ["type"])).toEqual([
      'etcd_server_request_duration_seconds_count{type="Pet"}',
    ]);
  });
});

describe("the metrics of a member", () => {
  it("go to a collector, and lead from the time of a request to its trace", async () => {
    using collector = await SpanCollector.start();
    const flags = [`--metrics-export-address=${collector.address}`, "--metrics-export-interval=1s"];
    await using member = await MemberProcess.launch({ name: "sender", flags });
    await using client = createClient({ endpoints: member.clientUrl });
    await client.text.put("key", "value");

    const accept = "application/openmetrics-text";
    const text = await (await fetch(`${member.clientUrl}/metrics?quorate`, { headers: { accept } })).text();
    const [, id] =
      /^etcd_server_request_duration_seconds_bucket\{.*type="Put".* # \{trace_id="(\w+)"\}/m.exec(text) ?? [];
    const body = JSON.stringify({ id });
    const response = await fetch(`${member.clientUrl}/quorate/v1/trace`, { method: "POST", body });
    expect(await response.json()).toMatchObject({ trace: { id, method: "etcdserverpb.KV/Put" } });

    await member.stop(); // which sends the last values
    const sent = Buffer.concat(collector.metrics);
    for (const name of ["sender", "etcd_server_has_leader", "quorate_uncommitted_entries"]) {
      expect(sent.includes(name)).toBe(true);
    }
  });
});
