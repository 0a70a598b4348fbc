import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { MemberProcess, memberBinary } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "shows the restorable range, the lag, the verification and the errors of a backup (needs Chromium)",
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
    await fact("Verified", "never");
    expect(await panel.locator(".problem").count()).toBe(0);

    const verify = () =>
      spawnSync(join(dirname(memberBinary()), "quorateutl"), ["backup", "verify", `file://${archive}`]);
    verify();
    await fact("Verified", / · passed$/);
    const files = readdirSync(archive, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
    for (const { parentPath, name } of files.filter((one) => /base/.test(join(one.parentPath, one.name)))) {
      const bytes = readFileSync(join(parentPath, name));
      writeFileSync(join(parentPath, name), bytes.fill(0xa5, bytes.length >> 1, (bytes.length >> 1) + 8));
    }
    verify();
    await fact("Verified", / · failed$/);
    await panel.getByText(/^The last verification has failed, so not every point may be restorable: ./).waitFor();

    rmSync(archive, { recursive: true });
    writeFileSync(archive, "not a directory");
    await fetch(`${member.clientUrl}/v3/kv/put`, { method: "POST", body: JSON.stringify({ key: btoa("key") }) });
    await panel.getByText(/^The backup fails at /).waitFor();
    await panel.scrollIntoViewIfNeeded();
    await takePicture(page, "backup");
    rmSync(archive);
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);
  },
  240_000,
);
