import type { ClusterOptions } from "@quorate/tests-harness";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { openBrowser, visit } from "../src/chromium.js";
import { ConsoleCluster } from "../src/cluster.js";

/** One browser and one cluster for the tests of a `describe`. */
export function useConsole(options: ClusterOptions): {
  cluster: ConsoleCluster;
  /** A tab that is closed after the test, which fails if the page has thrown an error. */
  newTab: (context?: BrowserContextOptions) => Promise<Page>;
} {
  const cluster = new ConsoleCluster(options);
  let browser: Browser | undefined;
  beforeAll(async () => {
    [browser] = await Promise.all([openBrowser(), cluster.launch()]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster.dispose();
  });
  const newTab = async (context: BrowserContextOptions = {}): Promise<Page> => {
    const { page, problems } = await visit(browser as Browser, cluster.url, { reducedMotion: "reduce", ...context });
    onTestFinished(async () => {
      await page.context().close();
      expect(problems).toEqual([]);
    });
    return page;
  };
  return { cluster, newTab };
}
