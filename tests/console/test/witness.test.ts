import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";

type Member = Readonly<{ name: string; endpoints: string[]; stop(): Promise<void> }>;
type Embedding = { startCluster(options: { size: number }): Promise<AsyncDisposable & { members: Member[] }> };
// The root package is not in the workspace, so it has to be resolved from its own manifest.
const { startCluster } = createRequire(new URL("../../../package.json", import.meta.url))("quorate") as Embedding;

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "shows that two members with a witness tolerate a failure, and then that one serves alone (needs Chromium)",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-witness-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    await using browser = await openBrowser();
    await using cluster = await startCluster({ size: 2 });
    const [first, second] = cluster.members;
    const origin = first?.endpoints[0] ?? "";
    const body = JSON.stringify({ url: `file://${directory}` });
    expect((await fetch(`${origin}/quorate/v1/witness/add`, { method: "POST", body })).status).toBe(200);

    const { page, problems } = await visit(browser, origin, { viewport: { width: 1280, height: 1400 } });
    await page.getByRole("link", { name: "Cluster" }).click();
    const panel = page.getByRole("region", { name: "Witness" });
    await page.getByText("Further member failures tolerated: 1.").waitFor();
    await panel.getByText("Could continue alone").nth(1).waitFor();
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);

    await second?.stop();
    await panel.getByText("Serves alone").waitFor();
    await page.getByText(`If member ${first?.name} fails too, the cluster loses its quorum.`).waitFor();
    await page.getByRole("region", { name: "Recent leader changes" }).getByText("Claimed at the witness").waitFor();
    await takePicture(page, "witness");
  },
  180_000,
);
