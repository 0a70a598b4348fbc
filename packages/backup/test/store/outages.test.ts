// Real stores that are full, stopped, frozen and restarted. It mounts file systems: run it as root, under `unshare -m`.
import { execFileSync, spawn } from "node:child_process";
import { pbkdf2 } from "node:crypto";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, statfsSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { openObjectStore } from "../../src/index.js";
import { names, objectStoreOutages, read } from "./conformance.js";
import { isServerInstalled, s3Environment, serverKinds, startS3Server } from "./s3-servers.js";

/** A volume in memory for the tests of one `describe`. It becomes full by shrinking to what it holds. */
function volume() {
  let path = "";
  const resize = (size: string): void => void execFileSync("mount", ["-o", `remount,size=${size}`, path]);
  beforeAll(() => {
    path = mkdtempSync(join(tmpdir(), "quorate-volume-"));
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=2g", "volume", path]);
    return () => {
      execFileSync("umount", ["-l", path]);
      rmSync(path, { recursive: true });
    };
  });
  return {
    path: () => path,
    async fill() {
      const { blocks, bfree, bsize } = statfsSync(path);
      resize(String((blocks - bfree) * bsize));
      return () => resize("2g");
    },
  };
}

/** Covers a directory with a file system whose server never answers. Its calls hang until the test ends. */
function coverWithHungShare(path: string): () => void {
  const device = openSync("/dev/fuse", "r+");
  onTestFinished(() => closeSync(device));
  const words = ["-i", "-t", "fuse", "-o", "fd=3,rootmode=40000,user_id=0,group_id=0", "hung", path];
  execFileSync("mount", words, { stdio: ["ignore", "ignore", "inherit", device] });
  return () => void execFileSync("umount", ["-l", "-c", path]);
}

describe("DirectoryStore", () => {
  const { path, fill } = volume();
  let root = "";
  const open = (directory = mkdtempSync(`${path()}/`)) => {
    root = directory;
    return openObjectStore(`file://${directory}`, { purpose: "witness" });
  };
  /** The store looks at the mounts once a second. */
  const afterMounting = () => new Promise((resolve) => setTimeout(resolve, 1100));

  objectStoreOutages(open, {
    fill,
    // An unmounted share leaves an empty mount point.
    async stop() {
      execFileSync("mount", ["-t", "tmpfs", "empty", path()]);
      return () => execFileSync("umount", [path()]);
    },
    // The calls that have entered the share never return, although it is mounted again.
    async freeze() {
      const uncover = coverWithHungShare(root);
      await afterMounting();
      return () => {
        uncover();
        return afterMounting();
      };
    },
  });

  it("lists every object where entries have no types, as on NFS 3, while temporary files come and go", async () => {
    const [image, share] = [join(path(), "image"), mkdtempSync(`${path()}/`)];
    execFileSync("mkfs.ext4", ["-q", "-O", "^filetype", "-N", "4000", image, "32M"]);
    execFileSync("mount", ["-o", "loop", image, share]);
    onTestFinished(() => void execFileSync("umount", ["-l", share]));
    for (let n = 0; n < 2000; n++) writeFileSync(join(share, String(n)), "");
    const churn = `for (let n = 0; n < 1e6; n++) {
      fs.writeFileSync(".upload-" + (n + 9), "");
      fs.rmSync(".upload-" + n, { force: true });
      if (n === 0) console.log();
    }`;
    const uploader = spawn(process.execPath, ["-e", churn], { cwd: share });
    onTestFinished(() => void uploader.kill());
    await once(uploader.stdout, "data");
    for (let round = 0; round < 10; round++) expect(await names(open(share))).toHaveLength(2000);
  });

  it.each(["its path", "a link"])("uses a share again that was replaced while it hung, through %s", async (way) => {
    const share = mkdtempSync(`${path()}/`);
    symlinkSync(share, `${share}-link`);
    const url = `file://${way === "a link" ? `${share}-link` : share}`;
    const stores = [openObjectStore(url), openObjectStore(url, { purpose: "witness" })];
    for (const store of stores) await store.put("a/b", Buffer.from("x"));
    for (let round = 0; round < 2; round++) {
      const uncover = coverWithHungShare(share);
      await afterMounting();
      const calls = [...stores, ...stores].map((store) => store.has("a/b", AbortSignal.timeout(200)));
      expect((await Promise.allSettled(calls)).map(({ status }) => status)).toEqual(Array(4).fill("rejected"));
      uncover();
      await afterMounting();
      for (const store of stores) await store.put("a/b", Buffer.from("x"));
    }
  });

  it("uses a directory again whose calls entered a hung share just after it was mounted", async () => {
    const store = open();
    await store.put("a/b", Buffer.from("x"));
    const uncover = coverWithHungShare(root);
    for (let round = 0; round < 2; round++) {
      await expect(store.has("a/b", AbortSignal.timeout(200))).rejects.toThrow();
      await afterMounting();
    }
    uncover();
    await afterMounting();
    expect(await store.has("a/b")).toBe(true);
  });

  it("spends no more threads on a hung share when other shares are mounted", async () => {
    const share = mkdtempSync(`${path()}/`);
    const backup = openObjectStore(`file://${share}`);
    for (let round = 0; round < 6; round++) {
      onTestFinished(coverWithHungShare(round === 0 ? share : mkdtempSync(`${path()}/`)));
      await afterMounting();
      await Promise.allSettled(["a", "b"].map((name) => backup.has(name, AbortSignal.timeout(200))));
    }
    expect(await open().create("a/b", Buffer.from("x"))).toBe(true);
  });

  it("serves other directories and leaves the thread pool free after many attempts on a hung share", async () => {
    const share = mkdtempSync(`${path()}/`);
    for (let n = 0; n < 20; n++) mkdirSync(join(share, String(n)));
    const uncover = coverWithHungShare(share);
    onTestFinished(uncover);
    await afterMounting();
    for (let n = 0; n < 20; n++)
      await expect(open(`${share}/${n}`).has("a", AbortSignal.timeout(20))).rejects.toThrow();
    await promisify(pbkdf2)("the pool", "still works", 1, 8, "sha256");
    const sound = open();
    await sound.create("a/b", Buffer.from("x"));
    expect(String(await read(sound, "a/b"))).toBe("x");
  });
});

for (const kind of serverKinds) {
  // It needs the server, which `.ci/run tools` installs.
  describe.skipIf(!isServerInstalled(kind))(`S3Store against ${kind}`, () => {
    const { path, fill } = volume();
    let server: Awaited<ReturnType<typeof startS3Server>>;
    let count = 0;
    const isolate = (): void => {
      for (const [name, value] of Object.entries(s3Environment(""))) vi.stubEnv(name, value);
    };
    beforeAll(async () => {
      isolate();
      server = await startS3Server(kind, path());
    });
    beforeEach(isolate);
    afterAll(() => server?.stop());

    const open = () => openObjectStore(`s3://${server.bucket}/case/${++count}`, { endpoint: server.endpoint });
    objectStoreOutages(open, {
      fill,
      stop: () => server.kill().then(() => server.start),
      async freeze() {
        server.signal("SIGSTOP");
        return () => server.signal("SIGCONT");
      },
    });
  });
}
