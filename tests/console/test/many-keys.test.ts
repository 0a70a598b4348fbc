import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { longestTaskMs } from "../src/busy-times.js";
import { chromiumPath, openBrowser, takePicture, visit } from "../src/chromium.js";
import { ConsoleCluster } from "../src/cluster.js";
import { largeRequests, putMany } from "../src/many-keys.js";

/** `KEYS=100000` for a shorter run. */
const count = Number(process.env.KEYS ?? 1_000_000);
const nameOf = (number: number): string => `user/${String(number).padStart(7, "0")}`;

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("a million keys in the console", () => {
  let browser: Browser;
  let cluster: ConsoleCluster;
  beforeAll(async () => {
    [browser, cluster] = await Promise.all([
      openBrowser(),
      new ConsoleCluster({ size: 1, flags: [...largeRequests, "--console-read-only"] }).launch(),
    ]);
    await putMany(cluster, count, nameOf);
    await cluster.put("greeting", "hello");
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  /** Waits until a key is on the screen. */
  const shown = (page: Page, number: number): Promise<void> =>
    page.getByRole("treeitem", { name: nameOf(number).slice("user/".length), exact: true }).waitFor();

  it("scrolls without keeping the page busy, and reaches each of them", async () => {
    const { page, problems } = await visit(browser, cluster.url);
    await page.getByRole("link", { name: "Keys" }).click();
    await page.getByRole("treeitem", { name: /^user\// }).click();
    await shown(page, 0);
    const tree = page.getByRole("tree");
    await tree.hover();
    const busyMs = await longestTaskMs(browser, page, async () => {
      for (let step = 0; step < 60; step += 1) await page.mouse.wheel(0, 900);
      for (const share of [0.5, 0.1, 0.9, 0.333]) {
        await tree.evaluate((element, part) => element.scrollTo({ top: element.scrollHeight * part }), share);
        await page.waitForFunction(
          () => document.querySelector(".row.key") !== null && document.querySelector(".unread") === null,
        );
      }
    });
    console.log(`the longest task while ${count} keys were scrolled took ${busyMs.toFixed(1)} ms of the processor`);
    expect(busyMs).toBeLessThan(50);
    await tree.press("End");
    await shown(page, count - 1);
    await takePicture(page, "many-keys");
    await tree.press("Home");
    await page.getByRole("treeitem", { name: "greeting" }).waitFor();
    expect(problems).toEqual([]);
  });

  it("finds a part of a name, and offers no change when it is set to read only", async () => {
    const { page, problems } = await visit(browser, cluster.url);
    await page.getByRole("link", { name: "Keys" }).click();
    await page.getByLabel("Search mode").selectOption("contains");
    await page.getByLabel("Text in the key").fill(
      nameOf(count - 3)
        .slice(2)
        .toUpperCase(),
    );
    await page.getByLabel("Text in the key").press("Enter");
    expect(await page.getByRole("button", { name: "New key" }).count()).toBe(0);
    await page.getByText("Read-only").waitFor();
    await page.getByText(`1 found among ${(count + 1).toLocaleString("en-GB")} keys.`).waitFor();
    expect(problems).toEqual([]);
  });
});
