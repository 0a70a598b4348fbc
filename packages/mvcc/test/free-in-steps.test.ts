import { randomBytes } from "node:crypto";
import {
  closeSync,
  existsSync,
  fstatSync,
  ftruncateSync,
  linkSync,
  openSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type Clock, silentLogger } from "@quorate/common";
import { Pacing } from "@quorate/common/internal";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { DatabaseFile } from "../src/backend/file/database-file.js";
import { freedStepBytes, freeInSteps, reopenRemoved, safeFileSystems } from "../src/backend/file/free-in-steps.js";
import { FileOwner } from "../src/owner/file-owner.js";
import { reserveFor } from "../src/owner/space.js";
import { entriesOf, putAll } from "./support/fragment.js";
import { buildPorts, mustOpen, realClock, removeScratch, scratchDirectory } from "./support/open.js";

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
  "a removed file",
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

    it.each([false, true])(
      "shrinks in steps if it was a temporary copy, unless a peer needs its space: %s",
      async (isNeeded) => {
        let freeBytes = 1e12;
        const ports = {
          clock: realClock,
          pacing: new Pacing({ clock: realClock }),
          measureFreeBytes: async () => freeBytes,
        };
        const store = mustOpen({ storeThread: true }, buildPorts(ports));
        onTestFinished(() => store.close());
        putAll(
          store,
          entriesOf(40, (data) => ({ value: data.bytes(fileBytes / 40) })),
        );
        const copy = await store.backup();
        const path = copy.path ?? expect.fail("the copy has no file");
        const handle = await open(path);
        await handle.close();
        const firstStep = Promise.withResolvers<void>();
        const truncate = vi.spyOn(Object.getPrototypeOf(handle), "truncate").mockReturnValueOnce(firstStep.promise);
        const released = vi.spyOn(FileOwner.prototype, "release");
        const warn = vi.spyOn(silentLogger, "warn");
        onTestFinished(() => void vi.restoreAllMocks());

        copy.close();
        await vi.waitUntil(() => truncate.mock.calls.length > 0, 10_000);
        expect([existsSync(path), released.mock.calls.length]).toEqual([false, 0]);
        if (isNeeded) freeBytes = reserveFor("copy", fileBytes) + fileBytes / 2;
        const next = isNeeded ? store.backup() : undefined;
        if (isNeeded) await vi.waitUntil(() => warn.mock.calls.length > 0, 10_000);
        firstStep.resolve();
        await vi.waitUntil(() => released.mock.calls.length > 0, 10_000);
        expect(truncate).toHaveBeenCalledTimes(isNeeded ? 1 : 2);
        (await next)?.close();
        await vi.waitUntil(() => released.mock.calls.length === (isNeeded ? 2 : 1), 10_000);
      },
    );

    it("is freed at once if the next copy would not fit beside it", async () => {
      let freeBytes = 1e12;
      const pacing = new Pacing({ clock: realClock });
      const ports = { clock: realClock, pacing, measureFreeBytes: async () => freeBytes };
      const store = mustOpen({ storeThread: true }, buildPorts(ports));
      onTestFinished(() => store.close());
      putAll(
        store,
        entriesOf(40, (data) => ({ value: data.bytes(fileBytes / 40) })),
      );
      const copy = await store.backup();
      const path = copy.path ?? expect.fail("the copy has no file");
      const handle = await open(path);
      await handle.close();
      const truncate = vi.spyOn(Object.getPrototypeOf(handle), "truncate");
      const released = vi.spyOn(FileOwner.prototype, "release");
      onTestFinished(() => void vi.restoreAllMocks());

      freeBytes = reserveFor("copy", fileBytes) + fileBytes / 2;
      copy.close();
      await vi.waitUntil(() => released.mock.calls.length > 0, 10_000);
      expect([existsSync(path), truncate.mock.calls.length]).toEqual([false, 0]);
    });
  },
);
