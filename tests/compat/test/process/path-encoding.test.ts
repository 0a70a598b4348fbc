import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";

const programs = fileURLToPath(new URL("../../../../bin", import.meta.url));

// Only a shell can pass bytes that are not UTF-8. $name is "données" in Latin-1.
it.each([
  'quorate --data-dir "$name"',
  'ETCD_WAL_DIR="$name/wal" quorate --data-dir data',
  'quorate --log-outputs "$name.log" --data-dir data',
  'quorate grpc-proxy start --auto-tls --data-dir "$name"',
  'cd "$name" && quorate --listen-client-urls unix://client:1 --advertise-client-urls unix://client:1 --listen-peer-urls unix://peer:1',
  'quoratectl snapshot save "$name.db"',
  'ETCDCTL_CACERT="$name" quoratectl get key',
  'quorateutl snapshot convert saved.db --etcd-version 3.5 --output "$name.db"',
  'cd "$name" && quorateutl snapshot restore saved.db',
  'ln -s "$name" link && quorateutl defrag --data-dir link',
])("refuses a path that is not UTF-8, and creates nothing under another name: %s", (command) => {
  const cwd = mkdtempSync(join(tmpdir(), "path-encoding-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const script = `name=$(printf 'donn\\351es'); mkdir "$name" && ${command}`;
  const env = { ...process.env, PATH: `${programs}:${process.env.PATH}` };
  const { status, stderr } = spawnSync("sh", ["-c", script], { cwd, env, encoding: "utf8" });
  expect(stderr).toContain("is not valid UTF-8");
  expect(status).toBe(1);
  expect(readdirSync(cwd, "latin1").filter((name) => name !== "link")).toEqual(["donn\xe9es"]);
});
