// Tests the chart's alerts against what its PodMonitor scrapes from real members.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Background, eventually } from "@quorate/tests-harness";
import { executable, memberAddresses, ready, temporaryDirectory, timeout } from "../binary/processes.ts";
import { helm, needs, needsExecutable } from "./helm.ts";

function render(...values: string[]): string {
  const monitoring = ["monitoring.podMonitor=true", "monitoring.rules=true"];
  return helm("template db --namespace=prod --show-only=templates/monitoring.yaml", ...monitoring, ...values).output;
}

/** The metrics that the rules read. A name is a metric if it has an underscore and is no function or label. */
function selectorsIn(manifest: string): { metric: string; matchers: string }[] {
  const expressions = [...manifest.matchAll(/^ +expr: (.*?)\n +(?:for|labels):/gms)].map(([, text = ""]) => text);
  assert.equal(expressions.length, manifest.match(/- alert: /g)?.length);
  return expressions.flatMap((expression) => {
    // The series ALERTS is joined by job, and needs no selector.
    const bare = expression.replace(/\b(by|on)\s+\([^)]*\)|"server_id"|ALERTS\{[^}]*\}/g, "");
    const found = [...bare.matchAll(/\b(\w+_\w+|up)\b(?!\()(?:\{([^}]*)\})?/g)];
    assert.ok(found.length > 0, expression);
    return found.map(([, metric = "", matchers = ""]) => ({ metric, matchers }));
  });
}

test("every alert selects only the pods of its release", { skip: needs("helm") }, () => {
  const own = 'namespace="prod",pod=~"db-quorate-[0-9]+"';
  const unselected = (manifest: string, selector: string) =>
    selectorsIn(manifest).filter(({ matchers }) => !`${matchers},`.startsWith(`${selector},`));
  assert.deepEqual(unselected(render(), own), []);
  assert.deepEqual(unselected(render('monitoring.ruleSelector=job=~"db$"'), 'job=~"db$"'), []);
  assert.ok(render().includes(`{${own},alarm_type="NOSPACE"}`));
});

test("the PodMonitor scrapes every metric of the alerts", {
  timeout,
  skip: needs("helm") || needsExecutable,
}, async () => {
  using work = temporaryDirectory();
  await using stack = new AsyncDisposableStack();
  const addresses = [await memberAddresses(), await memberAddresses()];
  const cluster = addresses.map(({ flags }, n) => `m${n}=${flags.at(-1)?.split("=").at(-1)}`).join(",");
  const members = addresses.map(({ flags }, n) => {
    const more = [
      `--name=m${n}`,
      `--initial-cluster=${cluster}`,
      `--backup-url=file://${work.path}/archive`,
      "--auto-tls",
    ];
    return stack.use(new Background([executable, ...flags.slice(0, -1), ...more], { cwd: work.path }));
  });
  for (const member of members) await member.printed(ready);
  using witness = temporaryDirectory();
  await eventually(async () => {
    const body = JSON.stringify({ url: `file://${witness.path}` });
    const response = await fetch(`${addresses[0]?.url}/quorate/v1/witness/add`, { method: "POST", body });
    assert.ok(response.ok, await response.text());
  });
  const manifest = render();
  const query = /params: \{(\w+): \[""\]\}/.exec(manifest)?.[1];
  // The series of an alarm exists only once the alarm is raised, and Prometheus makes `up` itself.
  const metrics = selectorsIn(manifest).filter(
    ({ metric, matchers }) => metric !== "up" && !matchers.includes("alarm_type"),
  );
  await fetch(`${addresses[0]?.url}/v3/kv/put`, { method: "POST", body: JSON.stringify({ key: "a2V5" }) });
  await eventually(async () => {
    const pages = await Promise.all(addresses.map(async ({ url }) => (await fetch(`${url}/metrics?${query}=`)).text()));
    const missing = metrics.filter(({ metric }) => !new RegExp(`^${metric}[{ ]`, "m").test(pages.join("")));
    assert.deepEqual(missing, []);
  });
});
