// Compares the chart's upgrade check, in every state of the pods, with a model of Kubernetes' StatefulSet controller.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../binary/processes.ts";
import { chart, needs } from "./helm.ts";

/** A pod that is "running" is not ready. */
type State = "ready" | "running" | "down";
type Case = Readonly<{
  pods: readonly object[];
  /** The API server sets it only with the feature gate MaxUnavailableStatefulSet, but keeps it without. */
  maxUnavailable?: number | string | undefined;
  replicas?: number;
  version?: string;
}>;

function podOf(state: State, container: object = {}) {
  const conditions = [{ type: "Ready", status: state === "ready" ? "True" : "False" }];
  const containerStatuses = [
    { name: "quorate", started: state !== "down", ...container },
    { name: "sidecar", started: true },
  ];
  return { status: { conditions, containerStatuses } };
}
const podsOf = (...states: State[]) => states.map((state) => podOf(state));

/** The chart's objection to each upgrade, or an empty string. */
function objectionsTo(cases: readonly Case[]): string[] {
  using work = temporaryDirectory();
  const write = (name: string, text: string): void => writeFileSync(join(work.path, name), text);
  mkdirSync(join(work.path, "templates"));
  for (const name of ["Chart.yaml", "templates/_rollout.tpl"]) cpSync(join(chart, name), join(work.path, name));
  const inputs = cases.map(({ pods, maxUnavailable, replicas = pods.length, version = "v1.37.0-gke.100" }) => {
    const set = { spec: { updateStrategy: { rollingUpdate: { partition: 0, maxUnavailable } } } };
    return { name: "q", set, pods, replicas, version };
  });
  write("values.yaml", JSON.stringify({ inputs }));
  write(
    "templates/all.yaml",
    'all:\n{{- range .Values.inputs }}\n- {{ include "quorate.rolloutRisk" . | toJson }}{{ end }}',
  );
  const output = execFileSync("helm", ["template", work.path], { encoding: "utf8" });
  const objections = [...output.matchAll(/^- (".*")$/gm)].map(([, text = ""]) => JSON.parse(text) as string);
  assert.equal(objections.length, cases.length);
  return objections;
}

/**
 * The ordinals that the controller replaces together, step by step, if each new pod becomes ready.
 * @see Kubernetes 1.37.0, pkg/controller/statefulset/stateful_set_control.go.
 */
function stepsOf(states: readonly State[], hasGate: boolean): number[][] {
  const descending = [...states.keys()].reverse();
  const first = descending.filter((at) => hasGate && states[at] !== "ready");
  return [first, ...descending.filter((at) => !first.includes(at)).map((at) => [at])];
}

/** Whether a step stops a member and leaves no quorum. A quorum of ready pods may be replaced only by another such. */
function isHarmful(initial: readonly State[], hasGate: boolean): boolean {
  const states = [...initial];
  return stepsOf(initial, hasGate).some((step) => {
    const stopped = step.map((at) => states[at]);
    const left = states.filter((state, at) => !step.includes(at) && state !== "down");
    const counted = stopped.includes("ready") ? left.filter((state) => state === "ready") : left;
    for (const at of step) states[at] = "ready";
    return stopped.some((state) => state !== "down") && 2 * counted.length <= states.length;
  });
}

function everyState(count: number): State[][] {
  if (count === 0) return [[]];
  return everyState(count - 1).flatMap((rest) => (["ready", "running", "down"] as const).map((one) => [one, ...rest]));
}

for (const [when, cluster, possibleGates] of [
  ["without MaxUnavailableStatefulSet", {}, [false]],
  ["with MaxUnavailableStatefulSet", { maxUnavailable: 1 }, [true]],
  ["if maxUnavailable may be left over from 1.35", { maxUnavailable: 1, version: "v1.36.2-eks-1a2b3c" }, [false, true]],
] as const) {
  test(`exactly the harmful upgrades are refused ${when}`, { skip: needs("helm") }, () => {
    const all = [...everyState(3), ...everyState(5)];
    const objections = objectionsTo(all.map((states) => ({ pods: podsOf(...states), ...cluster })));
    const mayHarm = (states: State[]) => possibleGates.some((hasGate) => isHarmful(states, hasGate));
    const wrong = all.filter((states, at) => (objections[at] !== "") !== mayHarm(states));
    assert.deepEqual(wrong, []);
  });
}

test("the upgrade check names the pods at risk", { skip: needs("helm") }, () => {
  const removed = podOf("down", { lastState: { terminated: { message: "removed from the cluster" } } });
  const deleted = { ...podOf("ready"), metadata: { deletionTimestamp: "2031-03-09T14:03:00Z" } };
  const healthy = (count: number) => podsOf(...Array<State>(count).fill("ready"));
  const expected: [Case, RegExp][] = [
    [{ pods: podsOf("down", "ready", "ready") }, /^restarting q-1 would cost the quorum.*not ready: q-0\./],
    [{ pods: podsOf("down", "ready", "ready"), maxUnavailable: 1 }, /^$/],
    [{ pods: podsOf("running", "down", "down") }, /^$/],
    [{ pods: podsOf("running", "down", "down"), maxUnavailable: 1 }, /at once.*still run: q-0\./],
    [{ pods: podsOf("down", "down", "running") }, /^restarting q-2 would stop a member.*q-0, q-1\./],
    [{ pods: [{}, ...healthy(2)] }, /not ready: q-0\./],
    [{ pods: [deleted, ...healthy(2)] }, /not ready: q-0\./],
    [{ pods: healthy(3), maxUnavailable: 2 }, /maxUnavailable of 2/],
    [{ pods: healthy(5), maxUnavailable: "50%" }, /^$/],
    [{ pods: healthy(5), maxUnavailable: "60%" }, /maxUnavailable of 60%/],
    ...[undefined, 1].flatMap((maxUnavailable): [Case, RegExp][] => [
      [{ pods: [], replicas: 3, maxUnavailable }, /^$/],
      [{ pods: podsOf("running"), maxUnavailable }, /^$/],
      [{ pods: healthy(1), replicas: 3, maxUnavailable }, /^$/],
      [{ pods: healthy(3), replicas: 1, maxUnavailable }, /^q-1 is still a member/],
      [{ pods: podsOf("ready", "down", "down"), replicas: 1, maxUnavailable }, /^q-1 is down and may still be/],
      [{ pods: [...healthy(3), removed, removed], replicas: 3, maxUnavailable }, /^$/],
    ]),
  ];
  const objections = objectionsTo(expected.map(([one]) => one));
  for (const [at, [one, pattern]] of expected.entries())
    assert.match(objections[at] ?? "", pattern, JSON.stringify(one));
});
