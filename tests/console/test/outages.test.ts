import type { MemberProcess } from "@quorate/tests-harness";
import { beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, openBrowser, takePicture, visit } from "../src/chromium.js";
import { base64, ConsoleCluster, quickLogins } from "../src/cluster.js";
import { fillNewKey, logIn, open, press, see } from "../src/steps.js";
import { useConsole } from "./use-console.js";

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("the console while members fail", () => {
  const { cluster, newTab } = useConsole({ size: 3, flags: quickLogins });
  const member = (number: number) => cluster.members[number - 1] as MemberProcess;
  // After a write, the member knows the others' URLs, which the page's security policy has to list.
  beforeAll(() => cluster.put("key", "value"));

  it("moves a watch away from a frozen member, and withdraws the warning when that is back", async () => {
    const page = await newTab();
    await see(page, "The leader is");
    await open(page, "watch");
    await see(page, "Waiting for the first change.");
    const pid = member(1).pid as number;
    process.kill(pid, "SIGSTOP");
    try {
      const body = JSON.stringify({ key: base64("while/frozen"), value: base64("seen all the same") });
      await expect
        .poll(async () => (await fetch(`${member(2).clientUrl}/v3/kv/put`, { method: "POST", body })).ok)
        .toBe(true);
      await see(page, "m1 is not responding. The console switched to");
      await see(page, "seen all the same");
    } finally {
      process.kill(pid, "SIGCONT");
    }
    await page.getByText("m1 is not responding.").waitFor({ state: "detached" });
  });

  it("reports a write as saved if only its response was lost", async () => {
    const page = await newTab();
    await see(page, "The leader is");
    await open(page, "keys");
    const dialog = await fillNewKey(page, "unanswered", "value");
    await page.route(`${member(1).clientUrl}/v3/kv/txn`, async (route) => {
      await route.fetch();
      await route.abort();
    });
    await press(dialog, "Write");
    await see(page, "unanswered was saved.");
  });

  it("does not report an outage because the browser reaches only one member", async () => {
    const page = await newTab();
    for (const { clientUrl } of [member(2), member(3)]) await page.route(`${clientUrl}/**`, (route) => route.abort());
    await see(page, "1 of 3 voting members are reachable from this browser.");
    expect(await page.getByText("writes are unavailable").count()).toBe(0);
    await press(page.getByRole("region", { name: "m3" }), "Remove");
    await see(page, "This browser reaches only 1 of them. If the others are down,");
  });

  it("describes a dead member and a lost quorum, and then their end", async () => {
    const page = await newTab();
    await see(page, "The leader is");
    const card = page.getByRole("region", { name: "m3" });
    await member(3).stop("SIGKILL");
    await card.getByText("Unreachable", { exact: true }).waitFor();
    expect(await card.getByRole("button").allTextContents()).toEqual(["Remove"]);
    const warning = page.getByText("Member m3 is unreachable").first();
    await warning.waitFor();
    await takePicture(page, "dead-member");
    await cluster.revive(member(3));
    await card.getByRole("button", { name: "Defragment" }).waitFor();
    await page.getByRole("region", { name: "Links between members" }).waitFor();
    await warning.waitFor({ state: "detached" });
    for (const number of [2, 3]) await member(number).stop("SIGKILL");
    await see(page, "writes are unavailable");
    await open(page, "keys");
    await see(page, "The cluster has no leader.");
    expect(await page.getByText(/No member (is reachable|has responded)/).count()).toBe(0);
    await takePicture(page, "no-quorum");
    for (const number of [2, 3]) await cluster.revive(member(number));
    await page.getByRole("treeitem", { name: "key" }).waitFor();
    await open(page, "cluster");
    await expect.poll(() => page.locator(".member.silent, .problem, .banner").count()).toBe(0);
  });

  it("reports no outage after a rolling restart with authentication, and misses no event", async () => {
    await cluster.addUser("root");
    await cluster.enableAuth();
    const page = await newTab();
    await logIn(page, "root");
    await see(page, /Latency \d+ ms/);
    const restart = async (number: number): Promise<void> => {
      await member(number).stop();
      await cluster.revive(member(number));
    };
    for (const number of [2, 3]) await restart(number);
    const forgetful = page.getByText("The member responds, but does not know your login");
    await expect.poll(() => forgetful.count()).toBe(2);
    await see(page, "The quorum is 2 of 3.");
    expect(await page.getByText("writes are unavailable").count()).toBe(0);
    expect(await page.locator(".member.silent").count()).toBe(0);
    await takePicture(page, "rolling-restart");
    await press(page.getByRole("region", { name: "m2" }), "Log in again");
    await logIn(page, "root");
    await expect.poll(() => forgetful.count()).toBe(0);

    await open(page, "watch");
    await see(page, "Waiting for the first change.");
    await cluster.put("before", "the restarts");
    for (const number of [2, 3, 1]) await restart(number);
    await cluster.logIn();
    await cluster.put("after", "the restarts");
    await logIn(page, "root");
    await expect.poll(() => page.locator("a.event .name").allTextContents()).toEqual(["after", "before"]);
  });
});

// Without a browser there is nothing to use the page with.
it.skipIf(chromiumPath === undefined)(
  "offers a reload for a member that was added after the page was loaded",
  async () => {
    await using cluster = await new ConsoleCluster({ size: 1 }).launch();
    await using browser = await openBrowser();
    const { page } = await visit(browser, cluster.url);
    await see(page, "The leader is");
    const newcomer = await cluster.prepareNewcomer();
    await cluster.call("cluster/member/add", { peerURLs: [newcomer.advertisedPeerUrl], isLearner: true });
    newcomer.start();
    const card = page.getByRole("region", { name: "m2" });
    await see(card, "reload the page");
    expect(await card.textContent()).not.toContain("may be down");
    await takePicture(page, "added-member");
    await press(card, "Reload");
    await card.getByRole("button", { name: "Defragment" }).waitFor();
  },
);
