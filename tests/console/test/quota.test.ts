import { randomBytes } from "node:crypto";
import type { Page } from "playwright-core";
import { beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, findBarriers, keepText, takePicture } from "../src/chromium.js";
import { base64, passwordOf, quickLogins } from "../src/cluster.js";
import { logIn, press, see } from "../src/steps.js";
import { paste } from "../src/terminal.js";
import { useConsole } from "./use-console.js";

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("a NOSPACE alarm", () => {
  const flags = [...quickLogins, "--unsafe-no-fsync", `--quota-backend-bytes=${16 * 1024 ** 2}`];
  const { cluster, newTab } = useConsole({ size: 3, flags });
  const password = passwordOf("root");
  beforeAll(async () => {
    await cluster.addUser("root");
    await cluster.addUser("reader", { "a/": "READ" });
    await cluster.enableAuth();
  });
  const alarms = async () => (await cluster.call<{ alarms?: unknown[] }>("maintenance/alarm", {})).alarms ?? [];
  const putLarge = (key: string): Promise<void> => cluster.put(key, randomBytes(1_000_000));
  /** Fills the quota with keys, and deletes them, so that only the history holds them. */
  const fill = async (): Promise<void> => {
    await expect(async () => {
      for (let number = 0; number < 100; number += 1) await putLarge(`unneeded/${number}`);
    }).rejects.toThrow("database space exceeded");
    await expect.poll(alarms).not.toEqual([]);
    await cluster.call("kv/deleterange", { key: base64("unneeded/"), range_end: base64("unneeded0") });
  };
  /** Each member checks its own quota, so each gets a large write. */
  const expectResolved = async (): Promise<void> => {
    expect(await alarms()).toEqual([]);
    const { token } = await cluster.call<{ token: string }>("auth/authenticate", { name: "root", password });
    for (const { clientUrl } of cluster.members) {
      const body = JSON.stringify({ key: base64("unneeded/next"), value: base64(randomBytes(1_000_000)) });
      const response = await fetch(`${clientUrl}/v3/kv/put`, {
        method: "POST",
        body,
        headers: { authorization: token },
      });
      expect(response.status, await response.text()).toBe(200);
    }
    expect(await alarms()).toEqual([]);
  };
  const tabOf = async (user: string): Promise<Page> => {
    const page = await newTab();
    await logIn(page, user);
    await see(page, "The database has reached the quota");
    return page;
  };
  const keepPictures = async (page: Page, name: string): Promise<void> => {
    for (const width of [400, 1920]) {
      await page.setViewportSize({ width, height: 1200 });
      await takePicture(page, `${name}-${width}`);
    }
  };

  it("is the headline for a reader, and root resolves it with the buttons in their order", async () => {
    await fill();
    const reader = await tabOf("reader");
    await see(reader, "The leader is");
    expect(await reader.locator(".verdict").first().textContent()).toContain("NOSPACE");
    expect(await reader.locator(".verdict.good, .verdict button").count()).toBe(0);
    await keepPictures(reader, "quota-reader");

    const page = await tabOf("root");
    await see(page.getByRole("region", { name: "Diagnosis" }), "of 17 MB are used");
    await see(page.getByRole("region", { name: "m1" }), "% of 17 MB");
    expect(await findBarriers(page)).toEqual([]);
    await keepPictures(page, "quota-root");
    const dialog = page.getByRole("dialog");
    await press(page, "Disarm");
    await see(dialog, "Follow the earlier steps first");
    await press(dialog, "Cancel");
    // A compaction that is repeated has nothing left to do.
    const [compact, ...others] = await page.locator(".remedy button").all();
    for (const step of [compact, compact, ...others]) {
      await step?.click();
      await dialog.locator("[type=submit]").click();
      await dialog.waitFor({ state: "detached" });
    }
    await expectResolved();
    for (const tab of [page, reader]) await tab.getByText("NOSPACE").first().waitFor({ state: "detached" });
  });

  it("is resolved by the commands that the console's diagnosis shows", async () => {
    await fill();
    const page = await tabOf("root");
    await see(page, "To discard the history");
    for (const command of await page.locator(".cause", { hasText: "NOSPACE" }).locator("code").allTextContents())
      expect(await paste(command, { passwords: [password] }), command).toMatchObject({ status: 0 });
    await expectResolved();
  });

  it("is resolved by the commands that diagnose prints", async () => {
    await fill();
    const run = async (command: string): Promise<string> => {
      const { output, status } = await paste(command, { environment: { ETCDCTL_PASSWORD: password } });
      expect(status, `${command}\n${output}`).toBe(0);
      return output;
    };
    const diagnosis = await run(`quoratectl --endpoints=${cluster.url} --user=root diagnose`);
    keepText("quota-diagnosis", diagnosis);
    for (const command of diagnosis.match(/(?<=^ +)quoratectl .*/gm) ?? []) await run(command);
    await expectResolved();
  });
});
