import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

export const manifest = (version, more) => JSON.stringify({ version, ...more }, undefined, 2);

/** A small repository at version 0.9.0. */
export function repository(test) {
  const root = mkdtempSync(join(tmpdir(), "release-"));
  test.after(() => rmSync(root, { recursive: true }));
  const git = (...words) => execFileSync("git", words, { cwd: root, encoding: "utf8", stdio: "pipe" }).trim();
  const read = (file) => readFileSync(join(root, file), "utf8");
  const write = (file, text) => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  };
  write("package.json", manifest("0.9.0"));
  write("packages/a/package.json", manifest("0.9.0"));
  write("tests/b/package.json", manifest("0.1.0", { private: true }));
  write("contrib/helm/c/Chart.yaml", 'version: 0.9.0\nappVersion: "0.9.0"\n');
  write(join("docs", "guide.md"), "quorate-{a,b}-0.9.0.tgz quorate:0.9.0-root; 0.1.0 prints `quorate-0.1.0`");
  write("CHANGELOG.md", "# Changelog\n\n## Unreleased\n\n### Added\n\n- A flag.\n\n## 0.9.0 - 2026-01-01\n\n- Old.\n");
  git("init");
  const settings = {
    "user.name": "test",
    "user.email": "test@example.com",
    "commit.gpgSign": "no",
    "tag.gpgSign": "no",
  };
  for (const setting of Object.entries(settings)) git("config", ...setting);
  git("add", ".");
  git("commit", "--message=Start");
  return { root, git, read, write };
}
