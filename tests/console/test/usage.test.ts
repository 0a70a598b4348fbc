import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";
import { base64, ConsoleCluster } from "../src/cluster.js";

const markup = "<img src=x onerror=alert(1)>";

// The page needs a browser.
describe.skipIf(chromiumPath === undefined)("the usage screen", () => {
  let browser: Browser;
  let cluster: ConsoleCluster;
  let page: Page;
  let problems: string[];
  const rowOf = (table: string, text: string) =>
    page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });

  beforeAll(async () => {
    [browser, cluster] = await Promise.all([openBrowser(), new ConsoleCluster({ size: 3 }).launch()]);
    for (let n = 0; n < 40; n++) {
      const body = JSON.stringify({ key: base64(`/registry/pods/default/web-${n}`), value: base64(`pod ${n}`) });
      const headers = { "user-agent": markup };
      await (await fetch(`${cluster.members[1]?.clientUrl}/v3/kv/put`, { method: "POST", body, headers })).text();
    }
    await cluster.put(`/${markup}\x1b/key`, "value");
    // After a write, the member knows the others' URLs, which the page's security policy has to list.
    ({ page, problems } = await visit(browser, cluster.url, { viewport: { width: 1280, height: 1300 } }));
    await page.getByRole("link", { name: "Usage", exact: true }).click();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  it("shows the clients and prefixes of all members as text, with a line for each member", async () => {
    expect(await rowOf("Load by client", "(m2)").filter({ hasText: markup }).textContent()).toContain("127.0.0.1");
    await rowOf("Load by prefix", "/registry/pods/").waitFor();
    expect(await rowOf("Load by prefix", markup).locator(".escape").count()).toBe(1);
    expect(await page.locator("main img").count()).toBe(0);
    const lines = page.getByRole("img", { name: "Share of each member" }).locator("polyline");
    expect(await lines.count()).toBe(3);
    expect(await lines.nth(1).evaluate((line: SVGPolylineElement) => line.getBBox().height)).toBeGreaterThan(0);
  });

  it("scans the space on request, and descends into a prefix", async () => {
    await page.getByRole("button", { name: "Scan" }).click();
    await rowOf("Space by prefix", "/registry/").getByRole("link").click();
    expect(await rowOf("Space by prefix", "/registry/pods/").getByRole("cell").nth(1).textContent()).toBe("40");
    expect(await rowOf("Largest keys", "/web-").count()).toBe(5);
    await takePicture(page, "usage-scan");
    expect(await findBarriers(page)).toEqual([]);
  });

  it("looks back", async () => {
    await page.getByRole("slider", { name: "Period" }).press("Home");
    await page.getByText("No client was active.").waitFor();
    await page.getByRole("slider", { name: "Period" }).press("End");
    await page.getByRole("table", { name: "Load by client" }).waitFor();
    expect(problems).toEqual([]);
  });
});
