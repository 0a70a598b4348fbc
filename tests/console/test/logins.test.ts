import { generateKeyPairSync } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chromiumPath } from "../src/chromium.js";
import { base64, quickLogins } from "../src/cluster.js";
import { fillNewKey, find, logIn, open, press, see, storageRows } from "../src/steps.js";
import { useConsole } from "./use-console.js";

/** Everything that the tab holds: its markup, its fields, its address and its storage. */
const contentOf = (page: Page): Promise<string> =>
  page.evaluate(() => {
    const fields = [...document.querySelectorAll("textarea, input")].map((one) => (one as HTMLInputElement).value);
    return JSON.stringify([document.body.innerHTML, fields, location.hash, { ...sessionStorage }, { ...localStorage }]);
  });

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("logins in the console", () => {
  // The low limit makes counts take several transactions.
  const { cluster, newTab } = useConsole({ size: 1, flags: [...quickLogins, "--max-txn-ops=50", "--unsafe-no-fsync"] });
  const tabOf = async (user: string): Promise<Page> => {
    const page = await newTab();
    await logIn(page, user);
    return page;
  };
  beforeAll(async () => {
    await cluster.addUser("root");
    await cluster.addUser("reader", { "a/": "READ", "c/": "READ", "many/": "READ" });
    await cluster.addUser("writer", { "inbox/": "WRITE" });
    for (const key of ["a/1", "b/1", "c/needle"]) await cluster.put(key, `value of ${key}`);
    for (let number = 100; number < 400; number += 1) await cluster.put(`many/${number}/key`, "");
    const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 3000 });
    await cluster.call("kv/put", { key: base64("classified/key"), value: base64("classified value"), lease: ID });
    await cluster.enableAuth();
  });

  it("leaves nothing of one user to the next in the same tab", async () => {
    const page = await newTab();
    const screens = [
      ["keys", { key: "classified/key" }, "classified value"],
      ["leases", {}, "classified/key"],
      ["storage", {}, "classified/"],
      ["usage", {}, "root@127.0.0.1"],
      ["requests", {}, "KV/Put"],
      ["access", {}, "inbox/"],
    ] as const;
    for (const [screen, values, text] of screens) {
      await logIn(page, "root");
      await open(page, screen, values);
      await see(page, text);
      await press(page, "Log out");
      await see(page, "Authentication is enabled.");
      expect(await contentOf(page)).not.toContain(text);
      await logIn(page, "reader");
      await see(page, /requires read permission|role root|that you may read|your own user only/);
      expect(await contentOf(page)).not.toContain(text);
      await press(page, "Log out");
    }
  });

  it("keeps one user's keys and searches from the next one who goes back or forward", async () => {
    const page = await tabOf("root");
    const secrets = { key: "classified/key", part: "classified" };
    // Playwright's `goBack` also returns when the page only marks an entry, so this waits for the screen.
    const go = async (steps: number, name: string): Promise<void> => {
      await page.evaluate((delta) => history.go(delta), steps);
      await page.getByRole("heading", { level: 1, name }).waitFor();
    };
    const expectNoSecret = async (): Promise<void> => {
      expect(page.url()).not.toContain("?");
      expect(await contentOf(page)).not.toContain("classified");
    };
    await open(page, "keys", secrets);
    // A link to the current address replaces the entry of the history.
    await page.evaluate(() => Object.assign(document.createElement("a"), { href: location.href }).click());
    await open(page, "cluster");
    await open(page, "watch", { prefix: "classified/" });
    await go(-1, "Cluster");
    await go(-1, "Keys");
    await page.reload();
    await see(page, "classified value");
    await go(1, "Cluster");
    await press(page, "Log out");
    await logIn(page, "reader");
    await go(-1, "Keys");
    await see(page, "Only the keys that you may read");
    await expectNoSecret();
    await page.reload();
    await go(1, "Cluster");
    await go(1, "Watch");
    await see(page, "Waiting for the first change.");
    await expectNoSecret();
  });

  it("does not revive an earlier page of the tab with its user", async () => {
    const page = await tabOf("root");
    await open(page, "keys", { key: "classified/key" });
    await see(page, "classified value");
    await page.goto(`${cluster.url}/version`);
    await page.goto(`${cluster.url}/console/`);
    await press(page, "Log out");
    await logIn(page, "reader");
    await page.evaluate(() => history.go(-2));
    await see(page, "Only the keys that you may read");
    expect(await contentOf(page)).not.toContain("classified");
  });

  it("offers each user only the screens and actions that work", async () => {
    const screensOf = (page: Page) => () => page.locator("nav li a").allTextContents();
    const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 3000 });
    await cluster.call("kv/put", { key: base64("a/1"), value: base64("leased"), lease: ID });
    const [reader, writer] = [await tabOf("reader"), await tabOf("writer")];
    await open(reader, "keys", { key: "a/1" });
    await reader.getByRole("link", { name: BigInt(ID).toString(16) }).click();
    await see(reader, "left of");
    await see(reader, "Listing the leases requires read permission");
    expect(await reader.getByRole("button", { name: /Revoke|Renew/ }).count()).toBe(0);
    for (const screen of ["usage", "requests"]) {
      await open(reader, screen);
      await see(reader, "This screen is for users with the role root.");
    }
    await expect.poll(screensOf(reader)).toEqual(["Cluster", "Keys", "Watch", "Access", "Storage"]);
    await expect.poll(screensOf(writer)).toEqual(["Cluster", "Keys", "Access"]);
  });

  it("ends a watch and drafts with the login, also across a reload", async () => {
    const page = await tabOf("root");
    await open(page, "watch");
    await see(page, "Waiting for the first change.");
    await cluster.put("classified/event", "1");
    await page.getByRole("link", { name: /classified\/event/ }).click();
    await press(page, "Edit");
    await page.getByLabel("Value", { exact: true }).fill("classified draft");
    expect(await contentOf(page)).toContain("classified draft");
    await press(page, "Log out");
    await logIn(page, "reader");
    await open(page, "watch");
    await see(page, "Waiting for the first change.");
    expect(await contentOf(page)).not.toContain("classified");
    await page.reload();
    await open(page, "keys");
    await page.getByRole("treeitem", { name: /^a\// }).waitFor();
    expect(await contentOf(page)).not.toContain("classified");
  });

  it("loads a link that was opened before the login", async () => {
    const links = [
      ["storage", { prefix: "b/" }, "b/1"],
      ["keys", { part: "needle" }, "c/needle"],
    ] as const;
    for (const [screen, values, text] of links) {
      const page = await newTab();
      await open(page, screen, values);
      await logIn(page, "root");
      await see(page, text);
      expect(await contentOf(page)).not.toContain("user name is empty");
    }
  });

  it("lists, searches and counts all prefixes that a user may read, and follows changes of permissions", async () => {
    const page = await tabOf("reader");
    const folders = () => page.locator(".row.folder .name").allTextContents();
    await open(page, "keys", { prefix: "c/" });
    await page.getByRole("treeitem", { name: "c/needle" }).click();
    await see(page, "value of c/needle");
    await find(page, "part", "needle");
    await see(page, "1 found among 302 keys.");
    await open(page, "storage");
    await see(page, "302 keys that you may read.");
    expect(await storageRows(page)).toEqual([
      ["many/", "300 keys"],
      ["a/", "1 key"],
      ["c/", "1 key"],
    ]);
    await page.getByRole("link", { name: "many/" }).click();
    await expect.poll(async () => (await storageRows(page)).length).toBe(300);
    await open(page, "keys");
    await expect.poll(folders).toEqual(["a/", "c/", "many/"]);
    await cluster.grant("reader", "b/", "READ");
    await expect.poll(folders).toEqual(["a/", "b/", "c/", "many/"]);
    await open(page, "keys", { key: "b/1" });
    await see(page, "value of b/1");
    await cluster.call("auth/role/revoke", { role: "reader", key: base64("b/"), range_end: base64("b0") });
    await see(page, "You do not have permission for this request.");
    expect(await contentOf(page)).not.toContain("value of b/1");
  });

  it("lets a user who may only write create a key", async () => {
    const page = await tabOf("writer");
    await open(page, "keys");
    const dialog = await fillNewKey(page, "inbox/letter", "hello");
    await see(dialog, "If it exists, its value and its lease are replaced.");
    await press(dialog, "Write");
    await see(page, "inbox/letter was saved.");
    expect(await cluster.get("inbox/letter")).toBe("hello");
  });

  it("closes the login dialog, and lifts a user's limits, when authentication is disabled", async () => {
    const [waiting, limited] = [await newTab(), await tabOf("reader")];
    await open(limited, "keys");
    await waiting.getByRole("dialog", { name: "Log in" }).waitFor();
    await cluster.call("auth/disable", {});
    await see(waiting, "The leader is");
    expect(await waiting.getByRole("dialog").count()).toBe(0);
    await limited.getByRole("treeitem", { name: /^classified\// }).waitFor();
  });
});

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("JWTs in the console", () => {
  const keyFile = join(tmpdir(), `quorate-console-jwt-${process.pid}.key`);
  beforeAll(() => {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(keyFile, privateKey.export({ type: "pkcs8", format: "pem" }));
  });
  afterAll(() => rmSync(keyFile));
  const token = `--auth-token=jwt,sign-method=ES256,priv-key=${keyFile},ttl=20s`;
  const { cluster, newTab } = useConsole({ size: 1, flags: [...quickLogins, token] });

  it("hides the screen when a token is outdated or expires, and gives it back to the same user only", async () => {
    await cluster.addUser("root");
    await cluster.addUser("other");
    await cluster.put("key", "stored");
    await cluster.enableAuth();
    const page = await newTab();
    await logIn(page, "root");
    await open(page, "keys", { key: "key" });
    await press(page, "Edit");
    const field = page.getByLabel("Value", { exact: true });
    await field.fill("classified draft");
    // Any change of users or roles outdates every JWT.
    await cluster.logIn();
    await cluster.call("auth/role/add", { name: "new" });
    await see(page, "Log in again to continue.");
    expect(await field.isVisible()).toBe(false);
    await logIn(page, "root");
    await see(page, "Create revision");
    expect(await field.inputValue()).toBe("classified draft");
    // Now the token expires.
    await see(page, "Log in again to continue.");
    await logIn(page, "other");
    await see(page, "You have no read permission for any key.");
    expect(await contentOf(page)).not.toContain("classified");
  });
});
