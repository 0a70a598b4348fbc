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
    const found = [...expression.matchAll(/\b(\w+_\w+)\b(?!\()(?:\{([^}]*)\})?/g)];
    assert.ok(found.length > 0, expression);
    return found.map(([, metric = "", matchers = ""]) => ({ metric, matchers }));
  });
}

test("every alert selects only the pods of its release", { skip: needs("helm") }, () => {
  const own = 'namespace="prod",pod=~"db-quorate-[0-9]+"';
  const distinct = (manifest: string) => new Set(selectorsIn(manifest).map(({ matchers }) => matchers));
  const expected = (base: string) =>
    new Set([base, `${base},alarm_type="NOSPACE"`, `${base},alarm_type="CORRUPT"`, `${base},source!="client"`]);
  assert.deepEqual(distinct(render()), expected(own));
  assert.deepEqual(distinct(render('monitoring.ruleSelector=job=~"db$"')), expected('job=~"db$"'));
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
  // The series of an alarm exists only once the alarm is raised.
  const metrics = selectorsIn(manifest).filter(({ matchers }) => !matchers.includes("alarm_type"));
  await eventually(async () => {
    const pages = await Promise.all(addresses.map(async ({ url }) => (await fetch(`${url}/metrics?${query}=`)).text()));
    const missing = metrics.filter(({ metric }) => !new RegExp(`^${metric}[{ ]`, "m").test(pages.join("")));
    assert.deepEqual(missing, []);
  });
});
