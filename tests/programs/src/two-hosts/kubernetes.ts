import { deepEqual, ok } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { check, type Identity, makeIdentity, until } from "@quorate/tests-harness";
import { namesOf, versionOf } from "../kubernetes/api-client.js";
import { ApiServer } from "../kubernetes/api-server.js";
import { ConfigMaps } from "../kubernetes/collection.js";
import { Controllers } from "../kubernetes/controllers.js";
import { Watch } from "../kubernetes/watch.js";
import { repeat } from "../partitions/repeat.js";
import { type Host, otherThan, TwoMembers } from "./two-members.js";

const graceSeconds = 3;
const loadMs = 6000;

type Plane = { readonly server: ApiServer; controllers: Controllers };

export async function checkKubernetes(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const members = await TwoMembers.launch(stack, []);
  const { certificates } = members.cluster;
  const identity = makeIdentity(mkdtempSync(join(tmpdir(), "quorate-plane-")), certificates);
  stack.defer(() => rmSync(identity.directory, { recursive: true, force: true }));
  const launch = async (host: Host): Promise<Plane> => {
    const store = { urls: [members.member(host).clientUrl], certificates };
    const server = stack.use(await ApiServer.launch(identity, store, [`--advertise-address=192.0.2.${host + 1}`]));
    const plane = { server, controllers: stack.use(await Controllers.launch(identity, server)) };
    await awaitControllers(server, `started-${host}`);
    return plane;
  };
  // The controllers of host 0 start first, and so lead.
  const planes = [await launch(0), await launch(1)] as const;
  for (const [host, title] of [
    [1, "the host of the standby controllers is lost, and the others keep leading"],
    [0, "the host of the leading controllers is lost, and the others take over"],
  ] as const) {
    const hasPassed = await check(`Kubernetes: ${title}`, () => loseHost(stack, { members, identity, planes }, host));
    if (!hasPassed) return;
  }
}

/** The controller manager gives each new namespace a service account. */
async function awaitControllers({ client }: ApiServer, namespace: string): Promise<void> {
  await ConfigMaps.make(client, namespace);
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/default`;
  await until("the controller manager to work", () => client.ask("GET", path));
}

type Hosts = Readonly<{ members: TwoMembers; identity: Identity; planes: readonly [Plane, Plane] }>;

async function loseHost(
  stack: AsyncDisposableStack,
  { members, identity, planes }: Hosts,
  host: Host,
): Promise<string> {
  const [lost, survivor] = [planes[host], planes[otherThan(host)]];
  const maps = await ConfigMaps.make(survivor.server.client, `without-${host}`);
  using watch = new Watch(maps.client, maps.path, versionOf(await maps.list()));
  await members.lose(host);
  const lostMs = performance.now();
  await Promise.all([lost.server.kill(), lost.controllers[Symbol.asyncDispose]()]);

  const created: string[] = [];
  const failures: string[] = [];
  let firstSeconds = Number.POSITIVE_INFINITY;
  await repeat(100, sleep(loadMs), async (step) => {
    const seconds = (): number => (performance.now() - lostMs) / 1000;
    const [name, beganSeconds] = [`map-${step}`, seconds()];
    try {
      await maps.client.ask("POST", `${maps.path}?timeout=5s`, { body: { metadata: { name } } });
      created.push(name);
      firstSeconds = Math.min(firstSeconds, seconds());
    } catch (error) {
      if (beganSeconds > graceSeconds) failures.push(`at ${beganSeconds.toFixed(1)} s: ${error}`);
    }
  });
  deepEqual(failures, []);
  await until("an event for each object", () => created.every((name) => watch.changes.includes(`ADDED ${name}`)));
  await awaitControllers(survivor.server, `alone-${host}`);

  await members.bringBack(host);
  await lost.server.start();
  lost.controllers = stack.use(await Controllers.launch(identity, lost.server));
  const kept = namesOf(await ConfigMaps.of(lost.server.client, `without-${host}`).list());
  deepEqual(
    created.filter((name) => !kept.includes(name)),
    [],
  );
  ok(survivor.controllers.areRunning, "a controller of the surviving host has exited");
  return `first write after ${firstSeconds.toFixed(1)} s`;
}
