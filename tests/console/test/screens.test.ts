import { execFileSync } from "node:child_process";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import { memberBinary } from "@quorate/tests-harness";
import type { Browser, Page, Route } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";
import { base64, ConsoleCluster } from "../src/cluster.js";

if (chromiumPath === undefined) console.log("SKIPPED: Chromium is not installed");

const half = Buffer.from("half\xe9\x94", "latin1");
const web = '{"image":"shop:1","replicas":12345678901234567890}';

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("the web console", () => {
  let browser: Browser;
  let cluster: ConsoleCluster;
  let page: Page;
  let problems: string[];
  beforeAll(async () => {
    [browser, cluster] = await Promise.all([openBrowser(), new ConsoleCluster({ size: 3 }).launch()]);
    await cluster.put("app/config/web", web);
    await cluster.put("<img src=x onerror=alert(1)>", "<script>alert(1)</script>");
    await cluster.put("=1+1", "\u001b]0;owned\u0007");
    await cluster.put(half, half);
    const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 500 });
    await cluster.call("kv/put", { key: base64("locks/one"), value: "", lease: ID });
    await cluster.call("auth/role/add", { name: "dev" });
    const perm = { permType: "READ", key: base64("app/"), range_end: base64("app0") };
    await cluster.call("auth/role/grant", { name: "dev", perm });
    await cluster.call("auth/user/add", { name: "alice", password: "x" });
    await cluster.call("auth/user/grant", { user: "alice", role: "dev" });
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  const open = (screen: string): Promise<void> => page.getByRole("link", { name: screen, exact: true }).click();
  const see = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();

  it("comes with less than 200 kB, all of it from the member, and shows the cluster", async () => {
    ({ page, problems } = await visit(browser, cluster.url, { reducedMotion: "reduce" }));
    // On a busy machine, the diagnosis of a slow disk may take the headline.
    await see(/The leader is m\d/);
    expect(await page.locator(".member.silent").count()).toBe(0);
    expect(await page.locator(".member h2").allTextContents()).toEqual(["m1", "m2", "m3"]);
    const versions = () => page.locator('.member dt:text-is("Quorate") + dd').allTextContents();
    await expect.poll(versions, { timeout: 60_000 }).toEqual(Array(3).fill(expect.stringMatching(/^\d+\.\d+\.\d+/)));
    const bytes = await page.evaluate(() =>
      [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]
        .filter(({ name }) => name.includes("/console/"))
        .reduce((sum, entry) => sum + (entry as PerformanceResourceTiming).transferSize, 0),
    );
    expect(bytes).toBeGreaterThan(10_000);
    expect(bytes).toBeLessThan(200_000);
  });

  const screens = [
    ["Cluster", "Links between members"],
    ["Keys", "locks/"],
    ["Watch", "Waiting for the first change."],
    ["Leases", "locks/one"],
    ["Access", "Authentication is disabled."],
    ["Storage", "Sizes are those of keys and values"],
    ["Usage", "The last minute"],
    ["Requests", "requests recorded"],
  ] as const;
  for (const [screen, text] of screens) {
    it(`can be used without eyes and without a mouse: ${screen}`, async () => {
      await open(screen);
      await see(text);
      await takePicture(page, screen.toLowerCase());
      expect(await findBarriers(page)).toEqual([]);
      await page.emulateMedia({ colorScheme: "dark" });
      expect(await findBarriers(page)).toEqual([]);
      await page.emulateMedia({ colorScheme: "light" });
    });
  }

  it("has a heading above each column of Watch and Leases", async () => {
    const leftEdges = (row: string) =>
      page
        .locator(`${row} > *`)
        .evaluateAll((cells) => cells.map((cell) => Math.round(cell.getBoundingClientRect().x)));
    await open("Leases");
    await see("locks/one");
    expect(await page.locator(".headings > *").allTextContents()).toEqual(["Id", "Remaining TTL", "Keys"]);
    expect(await leftEdges(".headings")).toEqual(await leftEdges("a.lease"));
    await open("Watch");
    await see("Waiting for the first change.");
    await cluster.put("app/config/web", web);
    await see("1 event.");
    expect(await page.locator(".headings > *").allTextContents()).toEqual([
      "Time",
      "Revision",
      "Event",
      "Key",
      "Value",
    ]);
    expect(await leftEdges(".headings")).toEqual(await leftEdges("a.event"));
    await takePicture(page, "watch");
  });

  it("leaves its own polling out of Requests, but not the same calls of other clients", async () => {
    const methods = async (): Promise<string[]> => {
      const response = await fetch(`${cluster.url}/quorate/v1/traces`, { method: "POST", body: '{"limit":1000}' });
      const { traces } = (await response.json()) as { traces: { method: string }[] };
      return traces
        .map(({ method }) => method)
        .filter((method) => /\/(Status|LeaseLeases|LeaseTimeToLive)$/.test(method));
    };
    expect(await methods()).toEqual([]);
    await cluster.call("lease/leases", {});
    expect(await methods()).toEqual(["etcdserverpb.Lease/LeaseLeases"]);
  });

  it("shows a key that is opened with the keyboard alone, and keeps every digit", async () => {
    await open("Keys");
    await page.getByRole("treeitem", { name: /^app\// }).waitFor();
    const tree = page.getByRole("tree");
    await tree.focus();
    for (const key of ["Home", "ArrowDown", "ArrowDown"]) await tree.press(key);
    for (let step = 0; step < 2; step += 1) {
      await tree.press("ArrowRight");
      await page.getByRole("treeitem", { name: step === 0 ? /^config\// : "web" }).waitFor();
      await tree.press("ArrowRight");
    }
    await tree.press("Enter");
    await see('"replicas": 12345678901234567890');
    await page.getByRole("button", { name: "YAML" }).click();
    await see("replicas: 12345678901234567890");
    expect(await findBarriers(page)).toEqual([]);
  });

  it("tells of a change by somebody else while a value is edited, and loses neither", async () => {
    await page.getByRole("button", { name: "Edit" }).click();
    const field = page.getByLabel("Value", { exact: true });
    await field.fill('{"image":"shop:mine"}');
    // The other write lands while the save is in flight. Any earlier, its watch event could disable Save before the click.
    const overtake = async (route: Route): Promise<void> => {
      await cluster.put("app/config/web", '{"image":"shop:theirs"}');
      await route.continue();
    };
    await page.route("**/v3/kv/txn", overtake, { times: 1 });
    await page.getByRole("button", { name: "Save" }).click();
    await see("Another client has modified this key.");
    expect(await page.locator(".diff del").textContent()).toContain("shop:theirs");
    await takePicture(page, "overtaken");
    expect(await cluster.get("app/config/web")).toBe('{"image":"shop:theirs"}');
    await page.getByRole("button", { name: "Keep my changes" }).click();
    await page.getByRole("button", { name: "Save" }).click();
    await see('"image": "shop:mine"');
    expect(await cluster.get("app/config/web")).toBe('{"image":"shop:mine"}');
  });

  it("restores what a key was, and shows the command that does the same", async () => {
    await page.getByRole("button", { name: "History" }).click();
    await see("The key was created in this revision.");
    await page.getByRole("button", { name: /version 1/ }).click();
    await page.getByRole("button", { name: /^Restore revision/ }).click();
    const command = await page.getByRole("dialog").locator("code").textContent();
    await takePicture(page, "restore");
    await page.getByRole("dialog").getByRole("button", { name: "Restore" }).click();
    await see("was restored.");
    expect(await cluster.get("app/config/web")).toBe(web);
    // The key has another revision now, so the same command has to leave it alone, and says what is there.
    const script = (command ?? "").replace("quoratectl", join(dirname(memberBinary()), "quoratectl"));
    const env = { ...process.env, ETCDCTL_ENDPOINTS: cluster.members.map(({ clientUrl }) => clientUrl).join() };
    const output = execFileSync("bash", ["-c", script], { env, encoding: "utf8" });
    expect(output).toBe(`FAILURE\n\napp/config/web\n${web}\n`);
  });

  it("shows what a key was before it was deleted, and who wrote it", async () => {
    await cluster.put("renewed", "first life");
    await cluster.call("kv/deleterange", { key: base64("renewed") });
    await cluster.put("renewed", "second life");
    const { page: other } = await visit(browser, cluster.url, { reducedMotion: "reduce" });
    other.setDefaultTimeout(10_000);
    await other.getByRole("link", { name: "Keys", exact: true }).click();
    await other.getByRole("treeitem", { name: "renewed" }).click();
    await other.getByRole("button", { name: "History" }).click();
    await other.getByRole("button", { name: "Find earlier versions" }).click();
    await other.getByRole("button", { name: /deleted in revision/ }).click();
    await other.getByText("first life").first().waitFor();
    await other
      .getByText(/· 127\.0\.0\.1/)
      .first()
      .waitFor();
    await takePicture(other, "history");
    await other.close();
  });

  it("shows what is left of the history after a compaction, and where it ends", async () => {
    await cluster.put("older", "untouched");
    await cluster.put("revived", "first life");
    const { header } = await cluster.call<{ header: { revision: string } }>("kv/range", { key: base64("revived") });
    await cluster.call("kv/compaction", { revision: header.revision });
    await cluster.call("kv/deleterange", { key: base64("revived") });
    await cluster.put("revived", "second life");
    const { page: other } = await visit(browser, cluster.url, { reducedMotion: "reduce" });
    await other.getByRole("link", { name: "Keys", exact: true }).click();
    await other.getByRole("treeitem", { name: "older" }).click();
    await other.getByRole("button", { name: "History" }).click();
    await other.getByText("Earlier revisions have been compacted.").waitFor();
    await other.getByRole("treeitem", { name: "revived" }).click();
    await other.getByRole("button", { name: "History" }).click();
    await other.getByRole("button", { name: "Find earlier versions" }).click();
    await other.getByRole("button", { name: /deleted in revision/ }).click();
    await other.getByText("first life").first().waitFor();
    await other.close();
  });

  it("keeps an edit while nobody tells what the key is now, and does not call it changed", async () => {
    await cluster.put("kept", "before");
    const { page: other } = await visit(browser, cluster.url, { reducedMotion: "reduce" });
    await other.getByRole("link", { name: "Keys", exact: true }).click();
    await other.getByRole("treeitem", { name: "kept" }).click();
    await other.getByRole("button", { name: "Edit" }).click();
    const field = other.getByLabel("Value", { exact: true });
    await field.fill("after");
    await other.route("**/v3/kv/range", (route) => route.abort());
    await other.reload();
    await other.getByText("A member is reachable, but none has answered this request.").first().waitFor();
    expect(await field.inputValue()).toBe("after");
    expect(await other.getByText("Another client has modified this key.").count()).toBe(0);
    await other.unroute("**/v3/kv/range");
    await other.getByRole("button", { name: "Save" }).click();
    await other.locator("pre.value", { hasText: "after" }).waitFor();
    await other.close();
  });

  it("asks again what nobody has answered, also in a tab that is opened behind others", async () => {
    const { page: other } = await visit(browser, cluster.url);
    await other.addInitScript(() => Object.defineProperty(document, "hidden", { value: true }));
    await other.route("**/quorate/v1/traces", (route) => route.abort(), { times: 1 });
    await other.reload();
    await other.getByRole("link", { name: "Requests", exact: true }).waitFor();
    await other.close();
  });

  it("shows what looks like HTML, formulas, terminal codes or half a character as text", async () => {
    await page.getByRole("treeitem", { name: "<img src=x onerror=alert(1)>" }).click();
    await see("<script>alert(1)</script>");
    await page.getByRole("treeitem", { name: "=1+1" }).click();
    await see("]0;owned");
    expect(await page.locator("pre.value").textContent()).toBe("\\x1b]0;owned\\x07");
    await page.getByRole("treeitem", { name: "half\\xe9\\x94" }).click();
    await see("68 61 6c 66 e9 94");
    expect(await page.locator("#page img[src=x], #page script").count()).toBe(0);
  });

  it("follows a prefix live, and can pause", async () => {
    await open("Watch");
    await page.getByLabel("Key prefix").fill("jobs/");
    await page.getByLabel("Key prefix").press("Enter");
    await see("Waiting for the first change.");
    await cluster.put("jobs/1", "begun");
    await see("begun");
    await page.getByRole("button", { name: "Pause" }).click();
    await cluster.put("jobs/2", "missed by nobody");
    await see("Paused. 1 new event.");
    expect(await page.getByText("missed by nobody").count()).toBe(0);
    await page.getByRole("button", { name: "Resume" }).click();
    await see("missed by nobody");
  });

  it("answers whether a user may do something to a key, and why", async () => {
    await open("Access");
    await page.getByRole("textbox", { name: "Key" }).fill("app/config/web");
    await see("Yes.");
    await page.getByLabel("Action").selectOption("writes");
    await see("No: no role of alice permits it.");
  });

  it("adds a user and a role, and says what they may do together", async () => {
    const dialog = page.getByRole("dialog");
    const item = (name: string) => page.getByRole("listitem").filter({ has: page.getByRole("heading", { name }) });
    const send = async (verb: string): Promise<void> => {
      await dialog.getByRole("button", { name: verb, exact: true }).click();
      await dialog.waitFor({ state: "detached" });
    };
    await page.getByRole("button", { name: "User", exact: true }).click();
    await dialog.getByLabel("Name").fill("bob");
    await dialog.getByLabel("Password").fill("x");
    await send("Save");
    await page.getByRole("button", { name: "Role", exact: true }).click();
    await dialog.getByLabel("Name").fill("ops");
    await send("Save");
    await item("ops").getByRole("button", { name: "Grant a permission" }).click();
    await dialog.getByLabel("Key", { exact: true }).fill("jobs/");
    await send("Grant");
    await item("bob").getByRole("button", { name: "Grant a role" }).click();
    await dialog.getByLabel("Role").selectOption("ops");
    await send("Grant");
    await page.getByRole("combobox", { name: "User" }).selectOption("bob");
    await page.getByLabel("Action").selectOption("reads");
    await page.getByRole("textbox", { name: "Key" }).fill("jobs/1");
    await see("Role ops:");
    await item("bob").getByRole("button", { name: "Revoke the role ops of bob" }).click();
    await send("Revoke");
    await see("No: no role of bob permits it.");
  });

  it("renews a lease, and revokes it with its keys", async () => {
    const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 400 });
    await cluster.call("kv/put", { key: base64("locks/two"), value: "", lease: ID });
    await open("Leases");
    await page.getByRole("link", { name: "locks/two" }).click();
    await page.getByRole("button", { name: "Renew once" }).click();
    await see("The lease is renewed.");
    await page.getByRole("button", { name: "Revoke now" }).click();
    await see("1 key will be deleted immediately.");
    await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
    await see("The lease was revoked and its keys were deleted.");
    expect(await cluster.get("locks/two")).toBeUndefined();
  });

  it("adds a member with the command that starts it, has another one lead, and removes the new one", async () => {
    // The others try to reach the new member where this listens, and are turned away.
    const absent = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => absent.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(absent.address() as AddressInfo).port}`;
    await open("Cluster");
    await page.getByRole("button", { name: "Add a member" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Name").fill("m4");
    await dialog.getByLabel("Peer URL").fill(url);
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    await dialog.getByText(new RegExp(`--initial-cluster=.*m4=${url}$`)).waitFor();
    await dialog.getByRole("button", { name: "Done" }).click();
    const other = page.getByRole("region", { name: "m2" });
    await other.getByRole("button", { name: "Defragment" }).click();
    const command = (await dialog.locator("code").textContent()) ?? "";
    expect(command).toBe(`ETCDCTL_ENDPOINTS=${cluster.members[1]?.clientUrl} quoratectl defrag`);
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "Make leader" }).first().click();
    await dialog.getByRole("button", { name: "Make leader" }).click();
    await see(/^m\d is now the leader\.$/);
    const added = page.getByRole("region").filter({ hasText: "Not started yet" });
    expect((await added.locator("dd").allTextContents()).slice(0, 7)).toEqual(Array(7).fill("Unknown"));
    await added.getByRole("button", { name: "Remove" }).click();
    await dialog.getByRole("button", { name: "Remove" }).click();
    await see("was removed from the cluster.");
    await added.waitFor({ state: "detached" });
    absent.close();
  });

  it("says what an alarm means, and disarms it", async () => {
    const { header } = await cluster.call<{ header: { member_id: string } }>("maintenance/status", {});
    await cluster.call("maintenance/alarm", { action: "ACTIVATE", memberID: header.member_id, alarm: "NOSPACE" });
    await see("The database has reached the quota");
    await expect(cluster.put("jobs/3", "refused")).rejects.toThrow("database space exceeded");
    await page.getByRole("button", { name: "Disarm" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Disarm" }).click();
    await see("The alarm is disarmed.");
    await cluster.put("jobs/3", "taken");
  });

  it("speaks Chinese, and fits on a phone", async () => {
    await page.getByLabel("Language").selectOption("zh");
    await page.setViewportSize({ width: 390, height: 780 });
    await page.getByRole("link", { name: "集群" }).click();
    await see("领导者是");
    const overflow = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    expect(overflow).toBe(0);
    expect(await findBarriers(page)).toEqual([]);
    await takePicture(page, "phone");
    await page.getByRole("button", { name: "更多" }).click();
    await page.getByRole("dialog").getByLabel("语言").selectOption("en");
    await page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
    await page.setViewportSize({ width: 1280, height: 800 });
    expect(problems).toEqual([]);
  });

  it("misses no event when its member goes away", async () => {
    await open("Watch");
    await see("Waiting for the first change.");
    const [first, second] = cluster.members;
    await first?.stop("SIGKILL");
    const put = { key: base64("while/away"), value: base64("seen all the same") };
    await fetch(`${second?.clientUrl}/v3/kv/put`, { method: "POST", body: JSON.stringify(put) });
    await see("m1 is not responding. The console switched to");
    await see("seen all the same");
    first?.start();
    await first?.waitForPort(first.clientPort);
  });

  it("goes on with another member when its own goes away, and keeps an edit", async () => {
    const asked = (await page.locator(".command code").textContent()) ?? "";
    const own = cluster.members.find(({ clientPort }) => asked.includes(`:${clientPort}`));
    expect(own?.clientPort).not.toBe(cluster.members[0]?.clientPort);
    await open("Keys");
    await page.getByRole("treeitem", { name: "=1+1" }).click();
    await page.getByRole("button", { name: "Edit" }).click();
    await page.getByLabel("Value", { exact: true }).fill("written through another member");
    await own?.stop("SIGKILL");
    await see(/^m[23] is not responding\. The console switched to/);
    await page.getByRole("button", { name: "Save" }).click();
    await page.locator("pre.value", { hasText: "written through another member" }).waitFor();
    await takePicture(page, "moved");
  });
});
