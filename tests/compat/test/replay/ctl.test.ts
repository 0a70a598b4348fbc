import { join } from "node:path";
import { afterAll, describe, it } from "vitest";
import { judgeCase, listCases, Mismatch, parseCtlCase, readCase, replayCtlCase } from "../../src/index.js";
import { expectations, Tally, testdata } from "./expectations.js";

/** Cases of the daemon and of etcdutl say nothing new about another quoratectl. */
const isSaid = (name: string) => !process.env.QUORATECTL_BINARY || !/^ctl\/(etcd|utl)-/.test(name);
/** Unlike with `-t`, the other cases are not reported as skipped. */
const chosen = new RegExp(process.env.CTL_CASES ?? "");
const names = listCases(testdata, "ctl").filter((name) => isSaid(name) && chosen.test(name));
const fixtures = join(testdata, "http", "fixtures");
const tally = new Tally();
afterAll(() => tally.print("ctl", names.length));

/**
 * These were recorded before the leader's first periodic check of the versions, which lowers the cluster version during
 * a downgrade, as in etcd. So they run alone, and a replay that was too slow for that is repeated.
 */
const beforeVersionCheck = { cases: /^ctl\/downgrade-/, withinMs: 4000, attemptsMax: 5 };

async function replay(name: string, attempt = 1): Promise<void> {
  const { cases, withinMs, attemptsMax } = beforeVersionCheck;
  const startMs = performance.now();
  try {
    await replayCtlCase(parseCtlCase(readCase(testdata, name)), { fixtures });
  } catch (error) {
    const wasTooSlow = cases.test(name) && performance.now() - startMs > withinMs;
    if (!(error instanceof Mismatch) || !wasTooSlow || attempt === attemptsMax) throw error;
    await replay(name, attempt + 1);
  }
}

const rejection = (message: string) => ({ exit: 128, stdout: "", stderr: `Error: ${message}\n` });
const unknownMember = rejection('no member has the name or ID "zz"; the members are m1 (<id>)');
/** The steps that differ on purpose, by case and arguments. */
const ownResults: Readonly<Record<string, Readonly<Record<string, object>>>> = {
  "ctl/member-usage": {
    "member remove zz": unknownMember,
    "member update zz --peer-urls=http://{PEER4}": unknownMember,
    "member promote zz": unknownMember,
  },
  "ctl/user-add": {
    "user add e --interactive=false": rejection("empty password"),
    "user add f:": rejection("empty password"),
    "user add i --no-password --new-user-password=q": rejection(
      "--no-password and --new-user-password exclude each other",
    ),
    "user list": { stdout: "a\nb\nc\nd\ng:pw\nh:pw\n" },
  },
};

describe("the command line does as recorded", () => {
  for (const name of names) {
    it(name, { concurrent: !beforeVersionCheck.cases.test(name) }, async () => {
      tally.add(await judgeCase(name, expectations, () => replay(name)));
    });
  }

  // A replay ends at its first difference, so a listed case says nothing about its later steps.
  for (const [name, differences] of Object.entries(ownResults).filter(([name]) => names.includes(name))) {
    it(`${name}, with our own results where it differs`, async () => {
      const recorded = parseCtlCase(readCase(testdata, name));
      const steps = recorded.steps.map((step) =>
        "argv" in step ? { ...step, ...differences[step.argv.slice(2).join(" ")] } : step,
      );
      await replayCtlCase({ ...recorded, steps }, { fixtures });
    });
  }
});
