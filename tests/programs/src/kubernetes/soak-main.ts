// The long form of the Kubernetes suite's soak test. Takes --minutes (30) and --seed (1).
import { parseArgs } from "node:util";
import { isInstalled, skip } from "@quorate/tests-harness";
import { checkSoak } from "./soak.js";

const { values } = parseArgs({
  options: { minutes: { type: "string", default: "30" }, seed: { type: "string", default: "1" } },
});
const options = { minutes: Number(values.minutes), seed: Number(values.seed) };
if (!(options.minutes >= 0 && Number.isInteger(options.seed))) throw new Error("--minutes and --seed take numbers");

if (isInstalled("kube-apiserver")) {
  await checkSoak(options);
} else skip("kube-apiserver");
