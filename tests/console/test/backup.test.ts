import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { chromiumPath, findBarriers, openBrowser, visit } from "../src/chromium.js";

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "shows the archived revision and the lag of a backup (needs Chromium)",
  async () => {
    const archive = mkdtempSync(join(tmpdir(), "quorate-archive-"));
    onTestFinished(() => rmSync(archive, { recursive: true, force: true }));
    await using member = await MemberProcess.prepare({ flags: [`--backup-url=file://${archive}`] });
    member.start();
    const health = async () => (await fetch(`${member.clientUrl}/health`)).text();
    await expect.poll(health, { timeout: 60_000, interval: 200 }).toContain('"true"');
    await fetch(`${member.clientUrl}/v3/kv/put`, { method: "POST", body: JSON.stringify({ key: btoa("key") }) });

    await using browser = await openBrowser();
    const { page, problems } = await visit(browser, member.clientUrl);
    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByText(`Backup to file://${archive}: archived up to revision 2, lag 0`).waitFor();
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);
  },
  120_000,
);
