import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";
import { ConsoleCluster } from "../src/cluster.js";

const pass = (name: string): string => `${name}-password`;

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("the console of a cluster with TLS and users", () => {
  let browser: Browser;
  let cluster: ConsoleCluster;
  let page: Page;
  let problems: string[];
  beforeAll(async () => {
    const flags = ["--auto-tls", "--bcrypt-cost=4"];
    [browser, cluster] = await Promise.all([
      openBrowser(),
      new ConsoleCluster({ size: 1, flags, scheme: "https" }).launch(),
    ]);
    ({ page, problems } = await visit(browser, cluster.url, { ignoreHTTPSErrors: true }));
    await page.getByText("All members are reachable").waitFor();
    // The certificate is the member's own, so the page is what asks.
    const setUp = async ([users]: [readonly string[]]): Promise<void> => {
      const call = async (path: string, request: unknown): Promise<void> => {
        const response = await fetch(`/v3/${path}`, { method: "POST", body: JSON.stringify(request) });
        if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
      };
      for (const name of users) {
        await call("auth/role/add", { name });
        await call("auth/user/add", { name, password: `${name}-password` });
        await call("auth/user/grant", { user: name, role: name });
      }
      const perm = { permType: "READ", key: btoa("open/"), range_end: btoa("open0") };
      await call("auth/role/grant", { name: "reader", perm });
      for (const key of ["open/door", "secret/code"]) await call("kv/put", { key: btoa(key), value: btoa("1234") });
      await call("auth/enable", {});
    };
    await page.evaluate(setUp, [["root", "reader"]] as [string[]]);
    await page.reload();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  const logIn = async (name: string, password: string): Promise<void> => {
    await page.getByLabel("User", { exact: true }).fill(name);
    await page.getByLabel("Password").fill(password);
    await page.getByRole("dialog").getByRole("button", { name: "Log in" }).click();
  };

  it("asks who one is, and says why it does not believe it", async () => {
    await page.getByRole("dialog", { name: "Log in" }).waitFor();
    expect(await findBarriers(page)).toEqual([]);
    await logIn("reader", "wrong");
    await page.getByText("authentication failed").waitFor();
    await takePicture(page, "login");
  });

  it("shows a user what he may see, and says why not the rest", async () => {
    await logIn("reader", pass("reader"));
    await page.getByText("Only users with the role root may change the cluster.").waitFor();
    await page.getByRole("link", { name: "Keys" }).click();
    await page.getByRole("treeitem", { name: /^open\// }).click();
    await page.getByRole("treeitem", { name: "door" }).click();
    await page.getByText("1234").waitFor();
    await page.getByText("You have read-only permission for this key.").waitFor();
    expect(await page.getByText("secret").count()).toBe(0);
    await takePicture(page, "reader");
    await page.getByRole("link", { name: "Access" }).click();
    await page.getByText("You see your own user only.").waitFor();
    expect(await findBarriers(page)).toEqual([]);
  });

  const otherScreens = [
    ["Watch", "Waiting for the first change."],
    ["Leases", "There are no leases."],
    ["Storage", "1 key that you may read."],
  ] as const;
  for (const [screen, text] of otherScreens) {
    it(`shows a user what he may see, or says why not: ${screen}`, async () => {
      await page.getByRole("link", { name: screen, exact: true }).click();
      await page.getByText(text).first().waitFor();
      expect(await findBarriers(page)).toEqual([]);
    });
  }

  it("lets root do everything, and remembers who one is when the page is loaded again", async () => {
    await page.getByRole("button", { name: "Log out" }).click();
    await logIn("root", pass("root"));
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.reload();
    await page.getByRole("link", { name: "Keys" }).click();
    await page.getByRole("button", { name: "New key" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Key", { exact: true }).fill("made/here");
    await dialog.getByLabel("Value").fill("by root");
    await dialog.getByRole("button", { name: "Write" }).click();
    await page.locator("pre.value", { hasText: "by root" }).waitFor();
    expect(problems).toEqual([]);
  });
});
