import { createHash } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import type { Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { chromiumPath } from "../src/chromium.js";
import { base64 } from "../src/cluster.js";
import { putMany } from "../src/many-keys.js";
import { fillNewKey, find, open, press, see, storageRows } from "../src/steps.js";
import { useConsole } from "./use-console.js";

const noise = (bytes: number): Buffer => createHash("shake256", { outputLength: bytes }).digest();
const focusOf = (page: Page): Promise<string> =>
  page.evaluate(() => {
    const element = document.activeElement;
    return element?.tagName === "BUTTON" ? element.textContent.trim() : `${element?.tagName}.${element?.className}`;
  });

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("keys, leases and storage in the console", () => {
  const { cluster, newTab } = useConsole({ size: 1, flags: ["--max-txn-ops=1000", "--unsafe-no-fsync"] });
  const openKey = async (key: string): Promise<Page> => {
    const page = await newTab();
    await open(page, "keys", { key });
    return page;
  };

  it("does not delete a value that was written after the dialog was opened", async () => {
    await cluster.put("doomed", "seen");
    const page = await openKey("doomed");
    await press(page, "Delete");
    await cluster.put("doomed", "newer");
    await page.locator("pre.value", { hasText: "newer" }).waitFor();
    await press(page.getByRole("dialog"), "Delete");
    await see(page, "Another client has just modified this key.");
    expect(await cluster.get("doomed")).toBe("newer");
  });

  it("does not restore over a value that was written after the dialog was opened", async () => {
    for (const value of ["one", "two"]) await cluster.put("steady", value);
    const page = await openKey("steady");
    await press(page, "History");
    await press(page, /version 1/);
    await press(page, /^Restore revision/);
    await cluster.put("steady", "three");
    await page.locator(".history li", { hasText: "version 3" }).waitFor();
    await press(page.getByRole("dialog"), "Restore");
    await see(page, "Another client has just modified this key.");
    expect(await cluster.get("steady")).toBe("three");
    // The chosen revision has stayed, and a second look at the dialog is enough.
    await press(page, "Cancel");
    await press(page, /^Restore revision/);
    await press(page.getByRole("dialog"), "Restore");
    await see(page, "was restored.");
    expect(await cluster.get("steady")).toBe("one");
  });

  it("shows the whole values of a deleted key, also after a compaction, and restores one", async () => {
    const lines = (last: string): string => [...Array.from({ length: 30 }, (_, at) => `line ${at}`), last].join("\n");
    await cluster.put("gone", lines("first"));
    const { header } = await cluster.call<{ header: { revision: string } }>("kv/range", { key: base64("gone") });
    await cluster.call("kv/compaction", { revision: header.revision });
    await cluster.put("gone", lines("second"));
    const page = await openKey("gone");
    await press(page, "Delete");
    await press(page.getByRole("dialog"), "Delete");
    await see(page, "This key does not exist.");
    await press(page, "History");
    await see(page, /deleted in revision/);
    expect(await page.locator("pre.value").textContent()).toBe(lines("second"));
    await press(page, /version 1/);
    expect(await page.locator("pre.value").textContent()).toBe(lines("first"));
    await press(page, /^Restore revision/);
    await press(page.getByRole("dialog"), "Restore");
    await page.getByRole("treeitem", { name: "gone" }).waitFor();
    expect(await cluster.get("gone")).toBe(lines("first"));
    await find(page, "prefix", "never written");
    await press(page, "Open the key of this name, even if deleted");
    await see(page, "This key does not exist.");
    await press(page, "History");
    await see(page, "The retained history has no earlier version of this key.");
  });

  it("keeps the open folders, the scroll position and the focus while keys are changed", async () => {
    await putMany(cluster, 900, (number) => `tree/deep/${String(number).padStart(3, "0")}`);
    const page = await newTab();
    await open(page, "keys");
    for (const name of [/^tree\//, /^deep\//]) await page.getByRole("treeitem", { name }).click();
    const [tree, row] = [page.getByRole("tree"), (name: string) => page.getByRole("treeitem", { name, exact: true })];
    await row("000").waitFor();
    await tree.evaluate((element) => element.scrollTo({ top: 28 * 700 }));
    await row("703").click();
    const place = () => row("700").boundingBox();
    await see(page, "Create revision");
    const before = await place();
    await press(page, "Edit");
    expect(await focusOf(page)).toBe("TEXTAREA.mono");
    await page.keyboard.type("edited ");
    await press(page, "Save");
    await page.locator("pre.value", { hasText: "edited" }).waitFor();
    expect([await focusOf(page), await place()]).toEqual(["SECTION.key-pane", before]);
    await press(page, "Delete");
    await page.keyboard.press("Escape");
    expect(await focusOf(page)).toBe("Delete");
    await press(page, "Delete");
    await press(page.getByRole("dialog"), "Delete");
    await row("703").waitFor({ state: "detached" });
    expect([await focusOf(page), await place()]).toEqual(["SECTION.key-pane", before]);
    await press(await fillNewKey(page, "tree/deep/704b", "new"), "Write");
    await row("704b").waitFor();
    expect([await focusOf(page), await place()]).toEqual(["New key", before]);
    await cluster.put("tree/deep/705b", "from elsewhere");
    await press(page, "Refresh");
    await row("705b").waitFor();
    expect(await place()).toEqual(before);
    await find(page, "part", "deep/89");
    await see(page, "10 found among");
    expect(await focusOf(page)).toBe("INPUT.");
  });

  it("does not call an existing key saved because it has the same value", async () => {
    const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 400 });
    await cluster.call("kv/put", { key: base64("leased"), value: base64("same"), lease: ID });
    await cluster.put("lasting", "same");
    const page = await newTab();
    await open(page, "keys");
    for (const key of ["leased", "lasting"]) {
      await press(await fillNewKey(page, key, "same"), "Write");
      await see(page, "This key already exists.");
      expect(await page.getByText("was saved").count()).toBe(0);
      await press(page, "Cancel");
    }
    await cluster.call("lease/revoke", { ID });
  });

  it.each([
    ["keys", "New key", "Value"],
    ["access", "User", "Password"],
    ["access", "Role", "Name"],
    ["cluster", "Add a member", "Peer URL"],
  ])("asks before Escape, Back or a reload discards typed text: %s, %s", async (screen, button, label) => {
    const page = await newTab();
    const dialog = page.getByRole("dialog");
    const field = dialog.getByLabel(label);
    const answer = async (choice: "accept" | "dismiss", act: () => Promise<unknown>): Promise<void> => {
      await Promise.all([page.waitForEvent("dialog").then((question) => question[choice]()), act()]);
    };
    const pressEscape = () => page.keyboard.press("Escape");
    await open(page, "watch");
    await open(page, screen);
    await press(page, button);
    await pressEscape();
    await dialog.waitFor({ state: "detached" });
    await press(page, button);
    await field.pressSequentially("typed");
    // A page cannot prevent a repeated Escape from closing its dialog.
    for (let times = 0; times < 3; times += 1) await answer("dismiss", pressEscape);
    await answer("dismiss", () => page.evaluate(() => history.back()));
    await answer("dismiss", () => page.evaluate(() => void setTimeout(() => location.reload())));
    expect([await field.isVisible(), await field.inputValue()]).toEqual([true, "typed"]);
    expect(page.url()).toContain(`#/${screen}`);
    await answer("accept", pressEscape);
    await dialog.waitFor({ state: "detached" });
  });

  it("still has the events of a watch after a look at one of their keys", async () => {
    const page = await newTab();
    await open(page, "watch", { prefix: "jobs/" });
    await see(page, "Waiting for the first change.");
    await cluster.put("jobs/1", "begun");
    await page.getByRole("link", { name: /jobs\/1/ }).click();
    await see(page, "Create revision");
    await cluster.put("jobs/2", "meanwhile");
    await page.goBack();
    await see(page, "2 events.");
    expect(await page.locator("a.event .preview").allTextContents()).toEqual(["meanwhile", "begun"]);
  });

  it("neither renews a lease that has ended, nor revokes a key that it has not shown", async () => {
    const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 400 });
    const page = await newTab();
    await open(page, "leases");
    await page.getByRole("link", { name: "no keys" }).click();
    await press(page, "Revoke now");
    await cluster.call("kv/put", { key: base64("attached"), value: base64("late"), lease: ID });
    await press(page, "Revoke");
    await see(page, "Another client has just attached a key to this lease.");
    expect(await cluster.get("attached")).toBe("late");
    await press(page, "Cancel");
    await cluster.call("lease/revoke", { ID });
    await see(page, "The lease has expired or was revoked.");
    await press(page, "Renew once");
    await see(page, "The lease was not renewed");
    expect(await page.getByText("The lease is renewed.").count()).toBe(0);
  });

  it("creates and finds keys by their displayed names, and takes a binary value", async () => {
    const page = await newTab();
    await open(page, "keys");
    const dialog = await fillNewKey(page, "D:\\temp\\new", "00 ff 0a");
    await dialog.getByLabel("Hexadecimal bytes").check();
    await press(dialog, "Write");
    await see(page, "was saved.");
    const { kvs } = await cluster.call<{ kvs: { value: string }[] }>("kv/range", { key: base64("D:\\temp\\new") });
    expect(kvs[0]?.value).toBe(base64(Buffer.of(0, 255, 10)));
    for (const key of ["D:\\temp\\new", "C:\\x64", "tab\tand\u00a0space", "folder/whole"]) {
      await cluster.put(key, "value");
      await open(page, "keys", { key });
      const displayed = (await page.locator(".key-pane h2").textContent()) ?? "";
      await find(page, "prefix", displayed);
      await expect.poll(() => page.getByRole("treeitem").allTextContents()).toEqual([displayed]);
    }
  });

  it("shows, edits and compares values of more than 300 kB", async () => {
    const text = JSON.stringify({ data: noise(300_000).toString("hex") });
    await cluster.put("large", noise(700_000));
    await cluster.put("large", text);
    const page = await openKey("large");
    await press(page, "Show all 600 kB");
    expect(await page.locator("pre.value").textContent()).toBe(text);
    await press(page, "Edit");
    await page.keyboard.press("Control+End");
    await page.keyboard.type("!");
    await press(page, "Save");
    await see(page, "was saved.");
    expect(await cluster.get("large")).toBe(`${text}!`);
    await press(page, "History");
    await press(page, /version 1/);
    await see(page, "Show all 700 kB");
    await press(page, /^Restore revision/);
    await see(page, "The command is too long to show");
    await press(page.getByRole("dialog"), "Restore");
    await see(page, "was restored.");
    const { kvs } = await cluster.call<{ kvs: { value: string }[] }>("kv/range", { key: base64("large") });
    expect(kvs[0]?.value).toBe(base64(noise(700_000)));
  });

  it("shows a change of JSON that is only in white space, and formats both versions for any other", async () => {
    for (const value of ['{"a":1,"b":2}', '{"a":1,  "b":2}']) await cluster.put("spaced", value);
    const page = await openKey("spaced");
    const changes = () => page.locator(".diff :is(del, ins)").allTextContents();
    await press(page, "History");
    await expect.poll(changes).toEqual(["  "]);
    await cluster.put("spaced", '{"a":1,"b":3}');
    await press(page, /version 3/);
    await expect.poll(changes).toEqual(['  "b": 2\n', '  "b": 3\n']);
  });

  it("shows an object of Kubernetes, and its compressed earlier version", async () => {
    const field = (number: number, text: string) => String.fromCharCode((number << 3) | 2, text.length) + text;
    const pod = (name: string) =>
      Buffer.from(`k8s\0${field(1, field(1, "v1") + field(2, "Pod"))}${field(2, field(1, field(1, name)))}`);
    const old = pod("old-name");
    await cluster.put("pod", Buffer.concat([Buffer.from("\0k8s\x01CRC."), Buffer.of(old.length), deflateRawSync(old)]));
    await cluster.put("pod", pod("new-name"));
    const page = await openKey("pod");
    await see(page.locator(".kubernetes"), "new-name");
    await press(page, "History");
    await press(page, /version 1/);
    await see(page.locator(".kubernetes"), "old-name");
  });

  it("shows exact sizes, for any number of folders, and never under another prefix", async () => {
    await putMany(cluster, 20, (number) => `/shop/config/${100 + number}`);
    await putMany(cluster, 980, (number) => `/shop/products/${1000 + number}`, noise(3981));
    await putMany(cluster, 1100, (number) => `/tenants/${1000 + number}/key`, noise(83));
    const page = await newTab();
    await open(page, "storage", { prefix: "/" });
    await expect
      .poll(() => storageRows(page))
      .toEqual([
        ["/shop/", "1,000 keys", "3.9 MB"],
        ["/tenants/", "1,100 keys", "110 kB"],
      ]);
    await page.getByRole("link", { name: "/tenants/" }).click();
    await see(page, "1,100 keys, 110 kB.");
    const rows = await storageRows(page);
    expect(new Set(rows.slice(0, 1000).map(([, ...figures]) => `${figures}`))).toEqual(new Set(["1 key,100 B"]));
    expect(rows.slice(1000)).toEqual([["All other folders and keys", "100 keys", "10 kB"]]);
    await page.route("**/usage/disk", (route) =>
      route.fulfill({ status: 429, json: { code: 8, message: "too busy" } }),
    );
    await open(page, "storage", { prefix: "/shop/" });
    await see(page, "too busy");
    expect(await storageRows(page)).toEqual([]);
  });
});
