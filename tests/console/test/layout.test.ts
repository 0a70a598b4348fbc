import type { Page } from "playwright-core";
import { beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, takePicture } from "../src/chromium.js";
import { base64, passwordOf, quickLogins } from "../src/cluster.js";
import { fillNewKey, logIn, open, press, see } from "../src/steps.js";
import { useConsole } from "./use-console.js";

const folder = `/registry/${"customresourcedefinitions".repeat(4)}/`;
const key = `${folder}${"0123456789abcdef".repeat(8)}`;
const userAgent = `Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) ${"VeryLongProduct".repeat(6)}/1.0`;
const longName = "system_serviceaccount_kube_system_horizontal_autoscaler";

/** `PICTURES=1` keeps a screenshot of each screen at each width, in both themes. The theme does not change the layout. */
const pictured = process.env.PICTURES === undefined ? [] : (["dark", "light"] as const);

/** Elements that reach beyond the window's sides, unless they are in something that is meant to scroll or to cut them off. */
const findOverflow = (page: Page): Promise<string[]> =>
  page.evaluate(() =>
    [...document.querySelectorAll("main *, dialog, dialog *")]
      .filter((one) => {
        const { left, right } = one.getBoundingClientRect();
        const edge = one.parentElement?.closest("dialog")?.getBoundingClientRect().right ?? innerWidth;
        const isContained = one.parentElement?.closest(".wide-table, .long-list, pre, svg, select");
        return !isContained && (left < -1 || right > edge + 1);
      })
      .map((one) => one.outerHTML.slice(0, 100)),
  );

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("the layout of the console", () => {
  const { cluster, newTab } = useConsole({ size: 3, flags: quickLogins });
  let lease = "";
  const write = async (replicas: number): Promise<void> => {
    const value = base64(JSON.stringify({ image: `registry.example/${"shop".repeat(30)}`, replicas }));
    const { token } = await cluster.call<{ token: string }>("auth/authenticate", {
      name: "root",
      password: passwordOf("root"),
    });
    const headers = { "user-agent": userAgent, authorization: token };
    // Each connection is described by its first user agent, so this uses a member that nothing else here calls.
    const body = JSON.stringify({ key: base64(key), value, lease });
    expect((await fetch(`${cluster.members[1]?.clientUrl}/v3/kv/put`, { method: "POST", body, headers })).ok).toBe(
      true,
    );
  };
  beforeAll(async () => {
    await cluster.addUser("root");
    await cluster.addUser(longName, { [folder]: "READWRITE" });
    await cluster.enableAuth();
    ({ ID: lease } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 3000 }));
    for (const replicas of [1, 2]) await write(replicas);
    for (const name of ["/shop/config/a", "/shop/products/b", "D:\\temp\\new"]) await cluster.put(name, "value");
  });

  it("keeps every screen and dialog inside the window, at three widths", async () => {
    const page = await newTab({ colorScheme: "light" });
    const overflow: Record<string, string[]> = {};
    const look = async (name: string, text: string | RegExp): Promise<void> => {
      await see(page, text);
      for (const width of [400, 1920, 1280]) {
        await page.setViewportSize({ width, height: 900 });
        for (const colorScheme of pictured) {
          await page.emulateMedia({ colorScheme });
          await takePicture(page, `layout-${name}-${width}-${colorScheme}`);
        }
        const found = await findOverflow(page);
        if (found.length > 0) overflow[`${name} at ${width}`] = found.slice(0, 3);
      }
    };
    await look("login", "Authentication is enabled.");
    await logIn(page, "root");
    await look("cluster", "Links between members");
    await open(page, "keys");
    await page.getByRole("treeitem", { name: /^\/registry/ }).click();
    await look("keys", "customresource");
    await open(page, "keys", { key });
    await look("value", "replicas");
    await press(page, "History");
    await look("history", "VeryLongProduct");
    const widths = await page.locator(".history pre").evaluateAll((all) => all.map((one) => one.clientWidth));
    expect(Math.min(...widths)).toBeGreaterThan(300);
    await press(page, /version 1/);
    await press(page, /^Restore revision/);
    await look("restore", "This value is written");
    await press(page, "Cancel");
    await press(page, "Delete");
    await look("delete", "Delete this key?");
    await press(page, "Cancel");
    await press(page, "Edit");
    await look("edit", "Discard");
    await open(page, "keys");
    await fillNewKey(page, `${key}\\xff`, "value");
    await look("new-key", "With its escapes replaced");
    await press(page, "Cancel");
    await open(page, "watch");
    await see(page, "Waiting for the first change.");
    await write(3);
    await look("watch", "1 event.");
    await open(page, "leases");
    await look("leases", "customresource");
    await page.locator("a.lease").click();
    await look("lease", "left of");
    await open(page, "access");
    await look("access", "keys with prefix /registry");
    await open(page, "storage", { prefix: "/registry/" });
    await look("storage", "1 key,");
    await open(page, "usage", { prefix: "/registry/" });
    await look("usage", "Largest keys");
    await open(page, "requests");
    await look("requests", "requests recorded");
    await press(page, "Newest");
    await page
      .getByRole("row", { name: /KV\/Put m2/ })
      .getByRole("link")
      .first()
      .click();
    await look("trace", "Span");
    expect(overflow).toEqual({});
  });

  it.each([400, 1920])("shows whole keys in every list at %i px, and the end of an overlong one", async (width) => {
    const page = await newTab({ viewport: { width, height: 900 } });
    const prefix = `/siblings-${width}/`;
    const names = ["a-1", "a-2", "b-1"].map(
      (part) => `${prefix}kube-system.${part[0]}.horizontal-pod-autoscaler-7d9f8b6c5d-${part[2]}`,
    );
    /** The characters of each key that are really visible, as a click would find them. */
    const visibleKeys = (): Promise<string[]> =>
      page.locator(".long-list .name").evaluateAll((cells) =>
        cells.map((cell) => {
          const text = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT).nextNode() as Text;
          const isVisible = (_: string, at: number): boolean => {
            const range = new Range();
            range.setStart(text, at);
            range.setEnd(text, at + 1);
            const { x, y, width, height } = range.getBoundingClientRect();
            return cell.contains(document.elementFromPoint(x + width / 2, y + height / 2));
          };
          return [...text.data].filter(isVisible).join("");
        }),
      );
    const expectWhole = async (screen: string): Promise<void> => {
      await expect.poll(visibleKeys, { message: screen }).toEqual(expect.arrayContaining(names));
      await takePicture(page, `siblings-${screen}-${width}`);
    };
    await logIn(page, "root");
    await open(page, "watch", { prefix });
    await see(page, "Waiting for the first change.");
    const leases: string[] = [];
    for (const name of names) {
      const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 3000 });
      await cluster.call("kv/put", { key: base64(name), value: base64("value"), lease: ID });
      leases.push(ID);
    }
    await expectWhole("watch");
    await open(page, "leases");
    await expectWhole("leases");
    await open(page, "keys", { prefix });
    await expectWhole("tree");
    await open(page, "keys", { part: prefix });
    await expectWhole("found");
    await cluster.put(`${prefix}${"0123456789".repeat(200)}-end`, "");
    await press(page, "Refresh");
    await expect.poll(visibleKeys).toContainEqual(expect.stringMatching(/^\d+-end$/));
    await expectWhole("overlong");
    for (const ID of leases) await cluster.call("lease/revoke", { ID });
  });

  it("keeps the main button readable under the pointer", async () => {
    const page = await newTab();
    const button = page.getByRole("button", { name: "Log in" });
    const background = () => button.evaluate((one) => getComputedStyle(one).backgroundColor);
    const before = await background();
    await button.hover();
    expect(await background()).toBe(before);
  });

  it.each([
    ["light", "dark", "rgb(16, 21, 20)"],
    ["dark", "light", "rgb(244, 246, 245)"],
  ] as const)("overrides a %s system with the %s theme, also after a reload", async (colorScheme, theme, ground) => {
    const page = await newTab({ colorScheme });
    const background = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
    await logIn(page, "root");
    expect(await background()).not.toBe(ground);
    await page.getByLabel("Theme").selectOption(theme);
    await expect.poll(background).toBe(ground);
    await page.reload();
    await expect.poll(background).toBe(ground);
  });
});
