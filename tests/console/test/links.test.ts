import { createRequire } from "node:module";
import { expect, it } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";

type Member = Readonly<{ name: string; endpoints: string[] }>;
type Cluster = AsyncDisposable & {
  leader(): Promise<Member>;
  isolate(member: Member): Promise<void>;
  heal(): Promise<void>;
};
type Embedding = { startCluster(options: { size: number }): Promise<Cluster> };
// The root package is not in the workspace, so it has to be resolved from its own manifest.
const { startCluster } = createRequire(new URL("../../../package.json", import.meta.url))("quorate") as Embedding;

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "shows the cut links and the leader change on the page of an isolated leader (needs Chromium)",
  async () => {
    await using browser = await openBrowser();
    await using cluster = await startCluster({ size: 3 });
    const leader = await cluster.leader();
    const { page, problems } = await visit(browser, leader.endpoints[0] ?? "", {
      viewport: { width: 1280, height: 1400 },
    });
    await page.getByRole("link", { name: "Cluster" }).click();
    const links = page.getByRole("region", { name: "Links between members" });
    const expectCells = (name: RegExp, count: number) =>
      expect.poll(() => links.getByRole("cell", { name }).count(), { timeout: 90_000 }).toBe(count);
    await expectCells(/ ms$/, 3);

    await cluster.isolate(leader);
    await expectCells(/^Cut$/, 2);
    await page
      .getByRole("region", { name: "Recent leader changes" })
      .getByText(new RegExp(`^${leader.name} (did not respond|reached no quorum)`))
      .first()
      .waitFor();
    const diagnosis = page.getByRole("region", { name: "Diagnosis" });
    await diagnosis.getByText(`Member ${leader.name} sends its clients to other members`).waitFor();
    expect(await diagnosis.textContent()).not.toContain("force-new-cluster");
    await page.getByRole("region", { name: "Recent leader changes" }).scrollIntoViewIfNeeded();
    await takePicture(page, "links");
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);

    await cluster.heal();
    await expectCells(/ ms$/, 3);
  },
  300_000,
);
