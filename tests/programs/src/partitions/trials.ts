// Runs inside the namespaces of main.ts. All clusters suffer a fault at the same time, because the programs mostly wait.
import { setTimeout as sleep } from "node:timers/promises";
import { check, memberBinary } from "@quorate/tests-harness";
import { namespace } from "../patroni/settings.js";
import { startKubernetes } from "./kubernetes.js";
import { PartitionedCluster } from "./partitioned-cluster.js";
import { startPatroni } from "./patroni.js";
import type { Fault, Observer, Outcome, Plan } from "./plan.js";
import { startSessions } from "./sessions.js";

type Trial = Readonly<{ store: PartitionedCluster; observers: Observer[] }>;

const plan: Plan = JSON.parse(process.argv[2] ?? "");
/** The controllers fill their caches, and the members measure their links. */
const settleMs = 10_000;

/** Kubernetes authenticates by certificate and the others by password, so they cannot share a cluster. */
async function prepare(stack: AsyncDisposableStack, program: string, fault: Fault): Promise<Trial[]> {
  const trials: Trial[] = [];
  const launch = async (users: readonly string[]): Promise<Trial> => {
    const trial = { store: await PartitionedCluster.launch(program, users), observers: [] };
    const { members } = stack.use(trial.store.cluster);
    // etcd logs errors during a partition.
    if (program === plan.peer) for (const member of members) member.explain(/^/);
    trials.push(trial);
    return trial;
  };
  if (plan.programs.some((one) => one !== "kubernetes")) {
    const { store, observers } = await launch([namespace, "app"]);
    if (plan.programs.includes("patroni")) observers.push(await startPatroni(stack, store));
    if (plan.programs.includes("sessions")) observers.push(await startSessions(stack, store, plan.commands));
  }
  if (plan.programs.includes("kubernetes")) {
    const { store, observers } = await launch([]);
    observers.push(await startKubernetes(stack, store, "all endpoints"));
    if (fault === "link") observers.push(await startKubernetes(stack, store, "a local member"));
  }
  return trials;
}

async function strike(trials: readonly Trial[], fault: Fault): Promise<Outcome[]> {
  await Promise.all(trials.map(({ store }) => store.placeLeader(fault)));
  await sleep(settleMs);
  const outcomes = trials.flatMap(({ store, observers }) => {
    const heal = store.cut(fault);
    const healed = sleep(plan.seconds * 1000).then(heal);
    return observers.map((observe) => observe(healed));
  });
  return (await Promise.all(outcomes)).flat();
}

for (const fault of plan.faults) {
  await using stack = new AsyncDisposableStack();
  const sides = await Promise.all([memberBinary(), plan.peer].map((program) => prepare(stack, program, fault)));
  const [own = [], peer = []] = await Promise.all(sides.map((trials) => strike(trials, fault)));
  const onEtcd = new Map(peer.map(({ claim, violation }) => [claim, violation]));
  const brief = (violation = "yes"): string => violation.split(/, |\. /)[0] ?? "";
  for (const { claim, violation, excusedBy = [] } of own) {
    await check(
      `cut ${fault}: ${claim} [Quorate: ${brief(violation)}; etcd: ${brief(onEtcd.get(claim))}]`,
      async () => {
        if (violation !== undefined && !excusedBy.some((other) => onEtcd.get(other))) throw new Error(violation);
      },
    );
  }
  if (process.env.PROGRAM_LOGS === "1")
    for (const { store } of sides[0] ?? []) for (const { log } of store.cluster.members) process.stderr.write(log);
}
