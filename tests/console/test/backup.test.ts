import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "shows the restorable range, the lag and the errors of a backup (needs Chromium)",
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
    const panel = page.getByRole("region", { name: "Backup" });
    const fact = (name: string, text: RegExp | string) =>
      panel.locator(`dt:text-is("${name}") + dd`).filter({ hasText: text }).waitFor();
    await fact("Restorable from", /^Revision [12] · /);
    await fact("Restorable to", /^Revision 2 · /);
    await fact("Lag", /^0\.0 s \(limit \d+ s\)$/);
    await fact("Archive", `file://${archive} · not encrypted`);
    expect(await panel.locator(".problem").count()).toBe(0);

    rmSync(archive, { recursive: true });
    writeFileSync(archive, "not a directory");
    await fetch(`${member.clientUrl}/v3/kv/put`, { method: "POST", body: JSON.stringify({ key: btoa("key") }) });
    await panel.getByText(/^The backup fails at /).waitFor();
    await panel.scrollIntoViewIfNeeded();
    await takePicture(page, "backup");
    rmSync(archive);
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);
  },
  120_000,
);
