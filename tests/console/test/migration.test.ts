import { findFreePort, isInstalled, memberBinary, MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";
import { paste } from "../src/terminal.js";

const patiently = { timeout: 60_000, interval: 200 };

// It needs Chromium and etcd, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined || !isInstalled("etcd"))(
  "shows who runs what during a migration (needs Chromium and etcd)",
  async () => {
    const ports = [await findFreePort(), await findFreePort()] as const;
    const flags = [`--initial-cluster=${ports.map((port, at) => `m${at + 1}=http://127.0.0.1:${port}`)}`];
    const common = { binary: "etcd", flags, environment: { ETCD_MIGRATE_FROM_ETCD: "true" } };
    await using swapped = await MemberProcess.prepare({ ...common, name: "m1", peerPort: ports[0] });
    await using staying = await MemberProcess.prepare({ ...common, name: "m2", peerPort: ports[1] });
    const read = async (path: string) => (await fetch(swapped.clientUrl + path)).text();
    swapped.start();
    staying.start();
    await expect.poll(() => read("/version"), patiently).toMatch(/"etcdcluster":"3\./);
    await swapped.stop();
    swapped.replaceBinary(memberBinary());
    swapped.start();
    await expect.poll(() => read("/health"), patiently).toContain('"true"');

    await using browser = await openBrowser();
    const { page, problems } = await visit(browser, swapped.clientUrl);
    await page.getByRole("link", { name: "Cluster" }).click();
    const section = page.getByRole("region", { name: "Migration from etcd" });
    await section.getByRole("row", { name: /^m1 Quorate not compared$/ }).waitFor();
    const command = (await section.locator("code").textContent()) ?? "";
    expect((await paste(command)).output).toMatch(/m1.*quorate/i);
    // Members compare their data only after a compaction or on request.
    expect((await paste(`${command} --compare`)).status).toBe(0);
    await section.getByRole("row", { name: /^m1 Quorate equal$/ }).waitFor();
    await section.getByRole("row", { name: /^m2 etcd 3\.\d+\.\d+ equal$/ }).waitFor();
    expect(await section.textContent()).toMatch(/Next step: .*m2/);
    await takePicture(page, "migration");
    expect([...problems, ...(await findBarriers(page))]).toEqual([]);
  },
  180_000,
);
