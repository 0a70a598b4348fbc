import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { checkout, InstalledCopy } from "./installed-copy.js";

const documented = /glibc (\d+\.\d+) or newer/.exec(readFileSync(join(checkout, "docs/install.md"), "utf8"))?.[1];
const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };

function addonsBelow(directory: string): string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return paths.filter((path) => path.endsWith(".node")).map((path) => join(directory, path));
}

// macOS and Alpine have another C library.
describe.skipIf(header.glibcVersionRuntime === undefined)("glibc (needs a system that has it)", () => {
  it("is documented in the newest version that a native addon needs", () => {
    const needed = addonsBelow(new InstalledCopy().root)
      .flatMap((path) => [...readFileSync(path, "latin1").matchAll(/\0GLIBC_2\.(\d+)/g)])
      .map(([, minor]) => Number(minor));
    expect(`2.${Math.max(...needed)}`).toBe(documented);
  });

  it("is named by the server and by quorateutl when it is too old, before they touch any data", () => {
    const copy = new InstalledCopy();
    copy.add("apps/ctl/dist/bundle");
    // A library that asks for a version which no system has stands for a system that is too old.
    for (const path of addonsBelow(join(copy.root, "node_modules/better-sqlite3"))) {
      const bytes = readFileSync(path, "latin1").replaceAll(`GLIBC_${documented}\0`, "GLIBC_9.99\0");
      rmSync(path);
      writeFileSync(path, bytes, "latin1");
    }
    for (const words of [["server/dist/bundle/main.js"], ["ctl/dist/bundle/start-offline.cjs", "utl", "defrag"]]) {
      const [main = "", ...rest] = words;
      const { status, stderr } = spawnSync(
        process.execPath,
        [join(copy.root, "apps", main), ...rest, "--data-dir=data"],
        {
          cwd: copy.work,
          encoding: "utf8",
        },
      );
      expect(stderr).toContain(`too old (GLIBC_9.99 is missing): Quorate needs glibc ${documented} or newer`);
      expect(status).toBe(1);
    }
    expect(readdirSync(copy.work)).not.toContain("data");
  });
});
