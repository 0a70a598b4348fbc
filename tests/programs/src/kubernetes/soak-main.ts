// The long form of the Kubernetes suite's soak test.
import { isInstalled, skip, soakOptions } from "@quorate/tests-harness";
import { checkSoak } from "./soak.js";

if (isInstalled("kube-apiserver")) await checkSoak(soakOptions({ minutes: 30, seed: 1 }));
else skip("kube-apiserver");
