import { execFileSync, spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { entriesOf, filesBeside, fragment } from "./support/fragment.js";
import { mustOpen, removeScratch, scratchDirectory } from "./support/open.js";

afterEach(removeScratch);

/** Followed by a file and a command, for which that file is a mount point. */
const mounting = ["--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"'];
const program = `${import.meta.dirname}/mounted-store.ts`;
const canMount = spawnSync("unshare", [...mounting, program, "true"]).status === 0;

// It needs mount namespaces.
it.runIf(canMount)("compacts and shrinks a mounted file in place, says why, and goes on", async () => {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path });
  const { kept } = await fragment(
    store,
    entriesOf(900, () => ({})),
  );
  await store.close();
  const [{ size }, files] = [statSync(path), filesBeside(path)];
  const fault = execFileSync("unshare", [...mounting, path, process.execPath, program, path], {
    encoding: "utf8",
    timeout: 60_000,
  });
  expect(JSON.parse(fault)).toMatchObject({ isIncomplete: true, reason: expect.stringContaining("is a mount point") });
  expect(statSync(path).size).toBeLessThan(0.8 * size);
  expect(filesBeside(path)).toEqual(files);
  const reopened = mustOpen({ path });
  expect((await reopened.scrub()).records).toBe(kept.length + 2);
  await reopened.close();
});
