// Prometheus's own parsers read both formats of a member's metrics.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createClient } from "@quorate/client";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";

const promtool = (words: string[], input = "") => spawnSync("promtool", words, { input, encoding: "utf8" });

// .ci/run installs promtool.
it.skipIf(promtool(["--version"]).error)("Prometheus parses both formats (needs promtool)", async () => {
  await using member = await MemberProcess.launch({ flags: ["--metrics=extensive"] });
  await using client = createClient({ endpoints: member.clientUrl });
  await client.text.put("key", "value");
  const scrape = async (query: string, accept: string) =>
    (await fetch(`${member.clientUrl}/metrics${query}`, { headers: { accept } })).text();

  for (const query of ["", "?quorate"]) {
    const { status, stderr } = promtool(["check", "metrics"], await scrape(query, "text/plain"));
    expect([0, 3], stderr).toContain(status); // 3 is advice about names, which are etcd's.
    expect(stderr).not.toContain("parsing error");
  }

  const text = await scrape("?quorate", "application/openmetrics-text");
  // promtool reads OpenMetrics only for an import, which needs timestamps and accepts repeated families.
  const file = `${member.directory}/metrics`;
  writeFileSync(file, text.replaceAll(/^(\w.*?)( # \{.*)?$/gm, "$1 1700000000$2"));
  const { status, stdout, stderr } = promtool(["tsdb", "create-blocks-from", "openmetrics", file, `${file}.blocks`]);
  expect(status, stderr).toBe(0);
  expect(stdout).toContain(` ${text.match(/^\w/gm)?.length} `);
  const families = text.match(/^# TYPE \S+/gm);
  expect(families).toEqual([...new Set(families)]);
});
