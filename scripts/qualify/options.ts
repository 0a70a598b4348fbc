// The arguments of `npm run qualify`, `npm run nightly` and `npm run figures`.
import { parseArgs } from "node:util";
import { defects } from "./defects.ts";

const usage = `usage: npm run qualify -- VERSION [STAGE...]   the gate that a release must pass
       npm run nightly -- [STAGE...]           every stage
       npm run figures -- [VERSION] [STAGE...] measure the published figures, with VERSION on its candidate
  --status         print the state of each stage, and run nothing
  --again          also run the stages that have passed
  --shard K/N      run only the Kth of N parts
  --without NEED   leave out the stages that need this, such as cgroup-v1
  --plant DEFECT   run the stage that must find ${Object.keys(defects).join(", ")}, and record nothing`;

export function readOptions() {
  const [flag, text] = [{ type: "boolean", default: false }, { type: "string" }] as const;
  const options = { status: flag, again: flag, help: flag, shard: text, without: text, plant: text };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const [target = "", ...names] = positionals;
  const isKnownDefect = values.plant === undefined || Object.hasOwn(defects, values.plant);
  if (values.help || !isKnownDefect || !/^(v?\d|nightly$|figures$)/.test(target)) throw new Error(usage);
  const defect = defects[values.plant ?? ""];
  if (defect !== undefined && !/\d/.test(target)) throw new Error("only the gate accepts --plant");
  if (defect !== undefined && names.length === 0) names.push(defect.stage);
  const figuresVersion = target === "figures" && /^\d/.test(names[0] ?? "") ? names.shift() : undefined;
  const choice = { names, shard: values.shard, without: values.without };
  return { target, figuresVersion, choice, defect: defect?.code, isStatus: values.status, isAgain: values.again };
}
