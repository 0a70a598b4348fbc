import { join } from "node:path";
import { afterAll, describe, it } from "vitest";
import { judgeCase, listCases, parseCtlCase, readCase, replayCtlCase } from "../../src/index.js";
import { expectations, Tally, testdata } from "./expectations.js";

/** Cases of the daemon and of etcdutl say nothing new about another quoratectl. */
const isSaid = (name: string) => !process.env.QUORATECTL_BINARY || !/^ctl\/(etcd|utl)-/.test(name);
/** Unlike with `-t`, the other cases are not reported as skipped. */
const chosen = new RegExp(process.env.CTL_CASES ?? "");
const names = listCases(testdata, "ctl").filter((name) => isSaid(name) && chosen.test(name));
const fixtures = join(testdata, "http", "fixtures");
const tally = new Tally();
afterAll(() => tally.print("ctl", names.length));

describe.concurrent("the command line does as recorded", () => {
  for (const name of names) {
    it(name, async () => {
      tally.add(
        await judgeCase(name, expectations, () => replayCtlCase(parseCtlCase(readCase(testdata, name)), { fixtures })),
      );
    });
  }
});
