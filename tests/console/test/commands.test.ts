import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findFreePort } from "@quorate/tests-harness";
import type { Locator, Page } from "playwright-core";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { chromiumPath } from "../src/chromium.js";
import { base64, passwordOf, quickLogins } from "../src/cluster.js";
import { fillNewKey, logIn, open, press, see } from "../src/steps.js";
import { useConsole } from "./use-console.js";
import { paste } from "../src/terminal.js";

const awkward = `-it's "$HOME" !! \`id\` \\ 键\t`;

for (const hasAuth of [false, true]) {
  // Without a browser there is nothing to use the page with.
  describe.skipIf(chromiumPath === undefined)(`the shown commands ${hasAuth ? "after" : "without"} a login`, () => {
    const { cluster, newTab } = useConsole({ size: 1, flags: [...quickLogins, "--unsafe-no-fsync"] });
    const login = hasAuth ? [passwordOf("root")] : [];
    beforeAll(async () => {
      await cluster.addUser("root");
      if (hasAuth) await cluster.enableAuth();
    });
    const start = async (screen: string): Promise<Page> => {
      const page = await newTab();
      if (hasAuth) await logIn(page, "root");
      await open(page, screen);
      return page;
    };
    const commandIn = async (place: Page | Locator, text = "quorate"): Promise<string> =>
      (await place.locator(".command code", { hasText: text }).last().textContent()) ?? "";
    /** Runs the last command of a place, which has to succeed, and returns its output. */
    const run = async (place: Page | Locator, text?: string, passwords = login): Promise<string> => {
      const command = await commandIn(place, text);
      const { output, status } = await paste(command, { passwords });
      expect(status, `${command}\n${output}`).toBe(0);
      return output;
    };
    /** Runs a dialog's command instead of pressing its button. */
    const runDialog = async (page: Page, passwords = login): Promise<string> => {
      const output = await run(page.getByRole("dialog"), undefined, passwords);
      await press(page, "Cancel");
      return output;
    };

    it.each([
      ["characters that a shell interprets", awkward, awkward.replace("\t", "\\x09")],
      ["a zero byte", "zero\0byte", "zero\\x00byte"],
    ])("create, read, save, restore, count, watch and delete a key with %s", async (_, key, typed) => {
      const page = await start("keys");
      await fillNewKey(page, typed, `${awkward}\nEND\n`);
      await runDialog(page);
      expect(await cluster.get(key)).toBe(`${awkward}\nEND\n`);
      await open(page, "keys", { key, prefix: key });
      expect(await run(page.locator(".key-pane"))).toContain("\nEND\n");
      expect(await run(page.locator(".key-list"))).toContain(key.slice(0, 4));
      await press(page, "Edit");
      await page.getByLabel("Value", { exact: true }).fill("saved");
      await run(page.locator(".editor"));
      expect(await cluster.get(key)).toBe("saved");
      await press(page, "Use the current value");
      await press(page, "History");
      await press(page, /version 1/);
      expect(await run(page.locator(".history"))).toContain("\nEND\n");
      await press(page, /^Restore revision/);
      await runDialog(page);
      expect(await cluster.get(key)).toBe(`${awkward}\nEND\n`);
      await see(page, /version 3/);
      await press(page, "Delete");
      expect(await runDialog(page)).toContain("SUCCESS");
      expect(await cluster.get(key)).toBeUndefined();

      await open(page, "watch", { prefix: key });
      const until = (output: string) => cluster.put(key, "watched").then(() => output.includes("watched"));
      expect((await paste(await commandIn(page), { passwords: login, until })).output).toContain("watched");
      await open(page, "storage", { prefix: key });
      if (key.includes("\0")) await see(page, "There is no equivalent command");
      else expect(await run(page)).toContain("$HOME");
    });

    it("show, renew and revoke a lease", async () => {
      const { ID } = await cluster.call<{ ID: string }>("lease/grant", { TTL: 400 });
      await cluster.call("kv/put", { key: base64("leased"), lease: ID });
      const page = await start("leases");
      expect(await run(page)).toContain(BigInt(ID).toString(16));
      await page.getByRole("link", { name: "leased" }).click();
      expect(await run(page, "timetolive")).toContain("leased");
      expect(await run(page, "keep-alive")).toContain("TTL(400)");
      await press(page, "Revoke now");
      await run(page.getByRole("dialog"));
      expect(await cluster.get("leased")).toBeUndefined();
    });

    it("report the load, the space and the requests", async () => {
      const page = await start("usage");
      expect(await run(page, " top")).toContain("127.0.0.1");
      await run(page, " du");
      await page.getByRole("slider", { name: "Period" }).press("ArrowLeft");
      await run(page, "--ago=10s");
      await open(page, "requests");
      expect(await run(page)).toMatch(/ m1 +[0-9a-f]{32} /);
      await page.locator(".traces a").first().click();
      const method = await page.getByRole("heading", { name: /^\w+\/\w+$/ }).textContent();
      expect(await run(page)).toContain(method?.split("/")[1]);
    });

    it("manage a user and a role", async () => {
      const page = await start("access");
      const dialog = page.getByRole("dialog");
      const item = (name: string) => page.getByRole("listitem").filter({ has: page.getByRole("heading", { name }) });
      const [user, role] = ["-o'neil", "-dev ops"];
      await press(page, "User");
      await dialog.getByLabel("Name").fill(user);
      await dialog.getByLabel("Password").fill("unused");
      await runDialog(page, ["first", "first", ...login]);
      await press(item(user), "New password");
      await dialog.getByLabel("Password").fill("unused");
      await runDialog(page, ["second", "second", ...login]);
      expect(await run(page)).toContain(user);
      await press(page, "Role");
      await dialog.getByLabel("Name").fill(role);
      await runDialog(page);
      await press(item(role), "Grant a permission");
      await dialog.getByLabel("Key", { exact: true }).fill("-jobs/");
      await runDialog(page);
      await press(item(user), "Grant a role");
      await dialog.getByLabel("Role").selectOption(role);
      await runDialog(page);
      for (const [owner, button] of [
        [role, "Revoke this permission"],
        [user, `Revoke the role ${role} of ${user}`],
        [role, "Delete"],
        [user, "Delete"],
      ] as const) {
        await press(item(owner), button);
        await runDialog(page);
      }
      await expect.poll(() => page.locator(".person h3").allTextContents()).toEqual(["root", "root"]);
    });

    it("inspect and change the cluster", async () => {
      const page = await start("cluster");
      const dialog = page.getByRole("dialog");
      expect(await run(page, "endpoint status")).toContain(cluster.url);
      await press(page, "Defragment");
      expect(await runDialog(page)).toContain("Finished defragmenting");
      const { header } = await cluster.call<{ header: { member_id: string } }>("maintenance/status", {});
      await cluster.call("maintenance/alarm", { action: "ACTIVATE", memberID: header.member_id, alarm: "NOSPACE" });
      const diagnosis = await paste(await commandIn(page, "diagnose"), { passwords: login });
      expect(diagnosis.output).toContain("NOSPACE");
      await press(page, "Disarm");
      expect(await runDialog(page)).toContain("alarm:NOSPACE");

      const [peerUrl, clientUrl] = [
        `http://127.0.0.1:${await findFreePort()}`,
        `http://127.0.0.1:${await findFreePort()}`,
      ];
      const fillMember = async (): Promise<void> => {
        await press(page, "Add a member");
        await dialog.getByLabel("Name").fill("m2");
        await dialog.getByLabel("Peer URL").fill(peerUrl);
      };
      await fillMember();
      await runDialog(page);
      const unstarted = page
        .getByRole("region")
        .filter({ has: page.getByRole("heading", { name: "Not started yet" }) });
      await press(unstarted, "Remove");
      await runDialog(page);
      await unstarted.waitFor({ state: "detached" });
      await fillMember();
      await press(dialog, "Add");
      const startCommand = await commandIn(dialog, "--initial-cluster=");
      await press(dialog, "Done");
      const directory = mkdtempSync(join(tmpdir(), "quorate-console-"));
      onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
      const environment = {
        ETCD_DATA_DIR: directory,
        ETCD_LISTEN_CLIENT_URLS: clientUrl,
        ETCD_ADVERTISE_CLIENT_URLS: clientUrl,
      };
      const until = async (output: string): Promise<boolean> => {
        if (!output.includes("ready to serve client requests")) return false;
        // The page's security policy lists the members that there were when it was loaded.
        await page.reload();
        const card = page.getByRole("region", { name: "m2" });
        await press(card, "Promote");
        await runDialog(page);
        await press(card, "Make leader");
        await runDialog(page);
        await card.getByText("Leader", { exact: true }).waitFor();
        await press(page.getByRole("region", { name: "m1" }), "Make leader");
        await runDialog(page);
        await press(card, "Remove");
        await runDialog(page);
        return true;
      };
      expect((await paste(startCommand, { environment, until })).output).toContain("ready to serve client requests");
    });
  });
}

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("the shown commands of other users", () => {
  const { cluster, newTab } = useConsole({ size: 1, flags: quickLogins });

  it("enable authentication, and stay within a user's permissions", async () => {
    const user = "system:app";
    await cluster.addUser("root");
    await cluster.addUser(user, { "a/": "READ", "b/": "READ", "inbox/": "WRITE" });
    for (const key of ["a/1", "b/1", "zero\0"]) await cluster.put(key, "");
    const page = await newTab();
    const runAll = async (place: Page | Locator, passwords = [passwordOf(user)]): Promise<string> => {
      await place.locator(".command code").first().waitFor();
      let all = "";
      for (const command of await place.locator(".command code").allTextContents()) {
        const { output, status } = await paste(command, { passwords });
        expect(status, `${command}\n${output}`).toBe(0);
        all += output;
      }
      return all;
    };
    await open(page, "access");
    await press(page, "Enable authentication");
    await runAll(page.getByRole("dialog"), []);
    await logIn(page, user);
    await see(page, "You see your own user only.");
    expect(await runAll(page)).toContain("inbox/");
    await open(page, "storage");
    expect((await runAll(page)).match(/"Count" : 1/g)).toHaveLength(2);
    await open(page, "storage", { prefix: "a/\0" });
    expect(await runAll(page)).toContain('"Count" : 0');
    await open(page, "keys");
    expect(await runAll(page)).toMatch(/a\/1.*b\/1/s);
    await runAll(await fillNewKey(page, "inbox/letter", "-hello"));
    await cluster.logIn();
    expect(await cluster.get("inbox/letter")).toBe("-hello");
  });
});
