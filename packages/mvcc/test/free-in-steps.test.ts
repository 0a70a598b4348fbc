import { randomBytes } from "node:crypto";
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  linkSync,
  openSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import type { Clock } from "@quorate/common";
import { afterEach, describe, expect, it } from "vitest";
import { DatabaseFile } from "../src/body/file/database-file.js";
import { freedStepBytes, freeInSteps, reopenRemoved, safeFileSystems } from "../src/body/file/free-in-steps.js";
import { realClock, removeScratch, scratchDirectory } from "./support/open.js";

afterEach(removeScratch);

const fileBytes = 2.5 * freedStepBytes;

function largeFile(): string {
  const path = `${scratchDirectory()}/db`;
  writeFileSync(path, randomBytes(fileBytes));
  return path;
}

/** A clock whose waits end at once. */
const noting = (waited: () => void): Clock => ({
  monotonicMs: () => 0,
  wallMs: () => 0,
  after: (_, run) => {
    waited();
    return realClock.after(0, run);
  },
});

// Only Linux has a tmpfs at this path.
it.runIf(process.platform === "linux")(
  "does not reopen a file on a file system that is not known to be safe",
  async () => {
    const path = `/dev/shm/quorate-${process.pid}`;
    const descriptor = openSync(path, "wx");
    rmSync(path);
    ftruncateSync(descriptor, fileBytes);
    expect(await reopenRemoved(descriptor)).toBeUndefined();
    closeSync(descriptor);
  },
);

// Files are freed in steps only on these file systems.
describe.runIf(process.platform === "linux" && safeFileSystems.includes(statfsSync(tmpdir()).type))(
  "a replaced database file",
  () => {
    it("shrinks in steps, with a rest after each", async () => {
      const path = largeFile();
      const descriptor = openSync(path, "r");
      rmSync(path);
      const file = (await reopenRemoved(descriptor)) ?? expect.fail("it was not reopened");
      closeSync(descriptor);
      const steps: number[] = [];
      await freeInSteps(
        file,
        noting(() => steps.push(fstatSync(file.fd).size / freedStepBytes)),
      );
      expect([steps, file.fd]).toEqual([[1.5, 0.5], -1]);
    });

    it("stays whole for someone who still reads it", async () => {
      const path = largeFile();
      const [file, reader] = [new DatabaseFile(path), openSync(path, "r")];
      file.hold();
      rmSync(path);
      let waits = 0;
      await file.close({ clock: noting(() => waits++) });
      expect([fstatSync(reader).size, waits]).toEqual([fileBytes, 20]);
      closeSync(reader);
    });

    it("stays whole under another name", async () => {
      const path = largeFile();
      const file = new DatabaseFile(path);
      file.hold();
      linkSync(path, `${path}.kept`);
      rmSync(path);
      await file.close({ clock: realClock });
      expect(statSync(`${path}.kept`).size).toBe(fileBytes);
    });
  },
);
