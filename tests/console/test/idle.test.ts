import type { Page } from "playwright-core";
import { describe, expect, it } from "vitest";
import { chromiumPath } from "../src/chromium.js";
import { quickLogins } from "../src/cluster.js";
import { logIn, open, see } from "../src/steps.js";
import { useConsole } from "./use-console.js";

type Status = { header: { member_id: string }; raftIndex: string };

/** The page reads the metrics once in about twelve seconds. */
const nextMetrics = (page: Page) => page.waitForResponse(/\/metrics\?/);

// Without a browser there is nothing to use the page with.
describe.skipIf(chromiumPath === undefined)("a console that is left open", () => {
  const { cluster, newTab } = useConsole({ size: 1, flags: quickLogins });
  const status = () => cluster.call<Status>("maintenance/status", {});

  it("adds no entries to the log, and still follows changes of users", async () => {
    await cluster.addUser("root");
    await cluster.addUser("reader", { "a/": "READ" });
    await cluster.enableAuth();
    const memberID = (await status()).header.member_id;
    await cluster.call("maintenance/alarm", { action: "ACTIVATE", memberID, alarm: "NOSPACE" });
    const [root, reader] = [await newTab(), await newTab()];
    await logIn(root, "root");
    await logIn(reader, "reader");
    await see(root, "The database has reached the quota");
    await open(reader, "keys");
    await nextMetrics(root);
    // The first round may still contain what the pages read when they are opened.
    const entriesInRound = async (): Promise<number> => {
      const before = Number((await status()).raftIndex);
      await nextMetrics(root);
      return Number((await status()).raftIndex) - before;
    };
    await expect.poll(entriesInRound).toBe(0);

    await cluster.call("maintenance/alarm", { action: "DEACTIVATE", memberID, alarm: "NOSPACE" });
    await root.getByText("The database has reached the quota").waitFor({ state: "detached" });
    await open(root, "access");
    await see(root, "a/");
    await cluster.addUser("latecomer");
    await see(root, "latecomer");
  });
});
