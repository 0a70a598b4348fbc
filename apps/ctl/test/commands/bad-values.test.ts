import { mkdtempSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import type { FlagSpec, FlagTable } from "../../src/cli/flag-table.js";
import { globalFlags } from "../../src/cli/global-flags.js";
import { readSmallFile } from "../../src/process/input-file.js";
import { runFake } from "../fake-process-io.js";
import { hastyClock } from "../hasty-clock.js";
import { everyCommand } from "./every-command.js";

const directory = mkdtempSync(join(tmpdir(), "quorate-bad-"));
afterAll(() => rmSync(directory, { recursive: true }));
mkdirSync(join(directory, "folder"));
const pem = (label: string, body: string) => `-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`;
const contents: Readonly<Record<string, string | Uint8Array>> = {
  empty: "",
  text: "nothing of the kind\n",
  binary: Uint8Array.from({ length: 5_000 }, (_one, index) => (index * 131) % 256),
  certificate: pem("CERTIFICATE", "AAAA"),
  key: pem("PRIVATE KEY", "AAAA"),
  cut: pem("CERTIFICATE", "AAAA").slice(0, 40),
};
for (const [name, content] of Object.entries(contents)) writeFileSync(join(directory, name), content);

const files = [...Object.keys(contents), "folder", "missing", "empty/below", `${"x".repeat(5_000)}`, "a\u0000b"].map(
  (name) => join(directory, name),
);
const devices = ["/dev/zero", "/dev/null"];
const addresses = [
  "",
  " ",
  ",",
  '"',
  "http://",
  "http://[::1",
  "http://a b:1",
  "a:b:c",
  "127.0.0.1:99999999",
  "127.0.0.1:-1",
  "127.0.0.1:1/x",
  "//",
  "unix://",
  "unix:///missing",
  "\u201cc:1\u201d",
  "x".repeat(70_000),
  "a\u0000b",
  "\udcff",
];
const texts = ["", "-", "%s", "\n", "\u0000", "\udcff", "constructor", "__proto__", "\u{1f600}".repeat(1_000)];
const numbers = ["", "x", "-1", "0", "1e9", "0x", "9223372036854775807", "-9223372036854775808", "9223372036854775808"];
const durations = ["", "x", "5", "-1s", "0", "1ns", "1000h", "2562047h47m16s", "9999999h", "1s1"];

function badValues(name: string, spec: FlagSpec): readonly string[] {
  if (/^(dest-)?(cert|key|cacert)$/.test(name)) return [...files, ...devices];
  switch (spec.kind) {
    case "bool":
      return ["", "x", "TRUE", "2"];
    case "int":
    case "uint":
      return numbers;
    case "duration":
      return durations;
    case "strings":
      return addresses;
    case "string":
      return [...texts, ...numbers, ...(name === "peer-urls" ? addresses : [])];
  }
}

/** How a program ends that knows what is wrong: nothing of Node's, no mistake of its own. */
const unforeseen = /^\s+at .*:\d+|node:internal|\(unexpected;|TypeError|RangeError|ERR_/m;

async function check(argv: readonly string[]): Promise<void> {
  // With a thousand hours to go, a member that cannot be reached is asked again and again: here it refuses instead.
  const isLong = argv.some((word) => /^--(command-timeout|wait)=\d+h/.test(word));
  const run = await runFake(argv, {
    clock: hastyClock(),
    unanswered: isLong ? undefined : { status: 14, message: "nothing is listening at that address", wasSent: false },
    readFile: readSmallFile,
    stdin: "\n\n\n",
    passwords: ["pw", "pw"],
  });
  const shown = JSON.stringify(argv).slice(0, 200);
  expect(run.stderr, shown).not.toMatch(unforeseen);
  if (run.exitCode !== 0) expect(run.stderr.trim(), shown).not.toBe("");
}

describe("an unsigned flag", () => {
  it("refuses a negative number as Go does", async () => {
    const run = await runFake(["make-mirror", "--max-txn-ops=-1", "other:2379"]);
    expect([run.exitCode, run.stderr.split("\n")[0]]).toEqual([
      1,
      'Error: invalid argument "-1" for "--max-txn-ops" flag: strconv.ParseUint: parsing "-1": invalid syntax',
    ]);
  });
});

describe("bad values", () => {
  for (const { name, words, command } of everyCommand()) {
    it(`of the flags of ${name} end in a sentence`, async () => {
      const flags: FlagTable = command.flags ?? {};
      for (const [flag, spec] of Object.entries(flags)) {
        for (const value of badValues(flag, spec)) await check([...words, `--${flag}=${value}`]);
      }
    });
  }

  for (const [flag, spec] of Object.entries(globalFlags)) {
    it(`of --${flag} end in a sentence, on the command line and in the environment`, async () => {
      for (const value of badValues(flag, spec)) {
        // A certificate is looked at only beside its key.
        const pair = flag === "cert" ? ["--key=missing"] : flag === "key" ? ["--cert=missing"] : [];
        await check(["get", "a", `--${flag}=${value}`, ...pair]);
        // A watch waits as long as a command may, and asks again every few seconds.
        if (flag !== "command-timeout") await check(["watch", "a", `--${flag}=${value}`]);
      }
    });
  }

  it("as arguments end in a sentence", async () => {
    for (const { words } of everyCommand()) {
      for (const value of [...texts, ...numbers]) {
        await check([...words.slice(0, -1), "--", value]);
        await check([...words, "--", value]);
      }
    }
  });
});
