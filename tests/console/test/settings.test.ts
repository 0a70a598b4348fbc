import { createRequire } from "node:module";
import { expect, it } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";

type Embedding = {
  startCluster(options: { size: number }): Promise<AsyncDisposable & { members: { endpoints: string[] }[] }>;
};
// The root package is not in the workspace, so it has to be resolved from its own manifest.
const { startCluster } = createRequire(new URL("../../../package.json", import.meta.url))("quorate") as Embedding;

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "shows the settings with their sources, and the quotas with their use (needs Chromium)",
  async () => {
    await using browser = await openBrowser();
    await using cluster = await startCluster({ size: 1 });
    const origin = cluster.members[0]?.endpoints[0] ?? "";
    const post = async (path: string, body: object): Promise<void> =>
      expect((await fetch(origin + path, { method: "POST", body: JSON.stringify(body) })).status).toBe(200);
    await post("/quorate/v1/settings/change", { set: [{ name: "quota-backend-bytes", value: "1GiB" }] });
    await post("/quorate/v1/quota/set", { prefix: btoa("/app/"), keys_limit: 5, bytes_limit: 1 << 20 });
    for (const name of "abcd") await post("/v3/kv/put", { key: btoa(`/app/${name}`) });

    const { page, problems } = await visit(browser, origin, { viewport: { width: 1280, height: 1400 } });
    await page.getByRole("link", { name: "Cluster" }).click();
    const settings = page.getByRole("table", { name: "Settings" });
    await settings.getByRole("row", { name: /quota-backend-bytes 1073741824 .* Cluster, set at/ }).waitFor();
    await settings.getByRole("row", { name: "auto-compaction-mode periodic Default" }).waitFor();
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);
    await takePicture(page, "settings");

    await page.getByRole("link", { name: "Usage" }).click();
    const quotas = page.getByRole("table", { name: "Quotas" });
    await quotas.getByRole("row", { name: /\/app\/ .* 4 \/ 5 80 %/ }).waitFor();
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);
    await takePicture(page, "quotas");
  },
  180_000,
);
