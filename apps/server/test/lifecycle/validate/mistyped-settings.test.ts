// The rules: `validate` names every setting that is written but would not reach the member, and neither it nor a start
// prints a secret. The search writes correct settings, and then makes a mistake in them.
import { readFileSync } from "node:fs";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, it } from "vitest";
import { variableOf } from "../../../src/config/environment.js";
import { readSettings } from "../../../src/config/read-config.js";
import { withoutSecrets } from "../../../src/config/secrets.js";
import type { SettingName } from "../../../src/config/settings.js";
import { parseEnvironmentFile } from "../../../src/lifecycle/validate/environment-file.js";
import { scratchDirectory } from "../process/scratch.js";
import { save, validate } from "./validate-in-process.js";
import { asFlags, asYaml, entriesOf, keyOf, type Written } from "./written-settings.js";

const seed = Number(process.env.SEED || 1);
const caseCount = process.env.QUORATE_TESTS === "quick" ? 100 : 1000;

/** Replaces a line and the one after it. */
type Mistake = (line: string, next: string) => string[];

const joined: Mistake[] = [(line, next) => [line + next.trim()], (line, next) => [`${line} ${next.trim()}`]];
const unclosed: Mistake = (line, next) => [line.replace(/["']$/, ""), next];
const afterComment: Mistake = (line, next) => [line, `# the end${next.trim()}`];

const mistakes: Readonly<Record<"flags" | "variables" | "YAML", readonly Mistake[]>> = {
  flags: [
    ...joined,
    (line, next) => [line.replace(/=.*/, ""), next],
    (line, next) => [line.replace("=", "= "), next].flatMap((word) => word.split(" ")),
    (line, next) => [line.replace("=", " "), next],
    (line, next) => [`-${line}`, next],
    (line, next) => [line.replace("--", "\u2014"), next],
    (line, next) => [line, next, line.replace(/=.*/, "=0")],
  ],
  variables: [
    ...joined,
    unclosed,
    afterComment,
    (line, next) => [`${line} \\`, next],
    (line, next) => [`${line}; ${next}`],
    (line, next) => [`${line}\u2028${next}`],
    (line, next) => [`export ${line}`, next],
    (line, next) => [`Environment=${line}`, next],
    (line, next) => [line.replace("=", ": "), next],
    (line, next) => [line.replace(/^\w+/, (name) => name.toLowerCase()), next],
    (line, next) => [line.replace("ETCD_", "QUORATE_"), next],
    (line, next) => [line.replace("ETCD_", ""), next],
    (line, next) => [line.replace(/^ETCD_(\w+)/, (_, name) => `--${name.toLowerCase().replaceAll("_", "-")}`), next],
    (line, next) => [`\u00a0${line}`, next],
    (line, next) => [`OTHER="text`, line, next],
    (line, next) => [line, next, line.replace(/=.*/, "=")],
  ],
  YAML: [
    ...joined,
    unclosed,
    (line, next) => [line, "---", next],
    (line, next) => [line, `  ${next.replace(": ", ":")}`],
    (line, next) => [line.replace(": ", ":"), next],
    (line, next) => [line.replace(/: .*/, ": |"), `  ${next}`],
    (line, next) => [line, next.trim()],
    (line, next) => [line, next.replace(/^ *([\w-]+)/, "client-transport-security.$1")],
    (line, next) => [line, next.replace(/^\S.*/, "client-transport-security:\n  auto-tls: false\n$&")],
    (line, next) => [line, line.replace(/: .*/, ': "0"'), next],
    (line, next) => [line, line.replace(/: .*/, ":"), next],
    (line, next) => [
      line.toUpperCase().replace(/:.*/, line.slice(line.indexOf(":"))),
      line.replace(/: .*/, ': "0"'),
      next,
    ],
    ...["*", "!", "&", "!!", "!a!", "@", "{"].map(
      (mark): Mistake =>
        (line, next) => [line.replace(/: ["']?([^"']*).?/, `: ${mark}$1`), next],
    ),
  ],
};

function drawSettings(random: SimulatedRandom, secret: string): Written {
  const optional: Written = {
    "initial-cluster-token": "shop",
    "client-cert-auth": "true",
    "peer-client-cert-auth": "true",
    "max-wals": "7",
    "distributed-tracing-service-name": "store",
    "auto-compaction-retention": "3h",
    "metrics-prefixes": "/a/,/b/",
    "discovery-user": "root",
    "discovery-password": secret,
    "discovery-token": secret,
  };
  const drawn = entriesOf(optional).filter(() => random.chance(0.6));
  const order = new Map(drawn.map((entry) => [entry, random.fraction()]));
  const settings = Object.fromEntries(drawn.toSorted((a, b) => Number(order.get(a)) - Number(order.get(b))));
  const endpoints = "discovery-token" in settings && { "discovery-endpoints": "http://127.0.0.1:1" };
  return { ...settings, ...endpoints, "pre-vote": "false", "max-learners": "2" };
}

/** What a start makes of its arguments and variables. */
function read(argv: readonly string[], environment: Record<string, string> = {}) {
  const runtime = { version: "", platform: "", architecture: "" };
  const result = readSettings({ argv, environment, runtime, readFile: (path) => readFileSync(path) });
  if (result.kind === "exit") return { printed: JSON.stringify([result.lines, result.stderr]) };
  const printed = JSON.stringify([result.lines, result.config.startLogFields, withoutSecrets(argv)]);
  return { printed, settings: result.settings };
}

it.each(["flags", "variables", "YAML"] as const)(
  "names each lost setting, and prints no secret: %s",
  async (source) => {
    const random = new SimulatedRandom(seed);
    const directory = scratchDirectory();
    const violations: string[] = [];
    let lostCount = 0;
    for (let at = 0; at < caseCount; at++) {
      const secret = `s${Buffer.from(random.bytes(8)).toString("hex")}`;
      const settings = drawSettings(random, secret);
      const quote = random.pick(["", '"', "'"]);
      const lines = {
        flags: asFlags(settings),
        variables: entriesOf(settings).map(([name, text]) => `${variableOf(name)}=${quote}${text}${quote}`),
        YAML: asYaml(settings, (text) => quote + text + quote),
      }[source];
      const line = random.integer(0, lines.length - 2);
      // Every tenth case has no mistake.
      const mistake = at % 10 === 0 ? undefined : random.pick(mistakes[source]);
      if (mistake !== undefined) lines.splice(line, 2, ...mistake(lines[line] as string, lines[line + 1] as string));
      const dataDir = `${directory}/data`;
      const text = `${source === "YAML" ? "data-dir: " : "ETCD_DATA_DIR="}${dataDir}\n${lines.join("\n")}\n`;
      const path = save(random.chance(0.2) ? text.replaceAll("\n", "\r\n") : text, directory);
      const argv = {
        flags: [`--data-dir=${dataDir}`, ...lines],
        variables: ["--environment-file", path],
        YAML: ["--config-file", path],
      }[source];
      const variables = parseEnvironmentFile(readFileSync(path)).assignments.map(({ name, value }) => [name, value]);
      const start = source === "variables" ? read([], Object.fromEntries(variables)) : read(argv);
      const { exitCode, stdout, stderr } = await validate(argv);
      const violate = (rule: string) => violations.push(`SEED=${seed}, case ${at}: ${rule}\n${text}\n${stderr}`);
      if ((stdout + stderr).includes(secret)) violate("validate prints a secret");
      if (start.printed.includes(secret)) violate(`a start prints a secret: ${start.printed}`);
      if (start.settings === undefined && exitCode === 0) violate("the start fails");
      if (mistake === undefined && (exitCode !== 0 || /line \d/.test(stderr))) violate("correct settings are blamed");
      if (start.settings === undefined) continue;
      const intended = read(asFlags(settings)).settings;
      for (const [name] of entriesOf(settings)) {
        // A value that was only altered has reached the member, and the table shows it.
        const isLost = String(start.settings[name]) !== String(intended?.[name]) && !stdout.includes(`\n${name} `);
        const isOverridden = String(start.settings[name]) === "0";
        if (!isLost && !isOverridden) continue;
        lostCount++;
        if (exitCode === 0 && !isNamed(name, stderr)) violate(`${name} is lost`);
      }
    }
    expect(violations.slice(0, 5)).toEqual([]);
    expect(lostCount).toBeGreaterThan(10);
  },
);

/** A setting may be named by its variable, or by its key or that of its section. */
function isNamed(name: SettingName, stderr: string): boolean {
  const said = stderr.toLowerCase().replaceAll("_", "-");
  return [name, ...keyOf(name).split(".")].some((word) => new RegExp(`${word}\\b(?!-)`).test(said));
}
