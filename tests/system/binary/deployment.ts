// The classic deployment: three hosts, the file copied as `etcd`, settings from an environment file, readiness by NOTIFY_SOCKET.
import assert from "node:assert/strict";
import { chownSync, copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Background, eventually, openNotifySocket } from "@quorate/tests-harness";
import { executable, run, skipWithoutRoot, temporaryDirectory, timeout } from "./processes.ts";

const skip = skipWithoutRoot(
  "unshare --net sh -c 'ip link add name br0 type bridge && ip link add name v0 type veth peer name v1' && perl -v && setpriv -V",
  "network namespaces with bridge and veth, ip, setpriv and perl",
);
const user = 54321;

type Host = Readonly<{ name: string; client: string; peer: string; directory: string; enter: readonly string[] }>;

/** Makes a network namespace that ends with the stack. @returns its process, and the words that run a command in it. */
async function openNamespace(stack: AsyncDisposableStack): Promise<{ pid: number; enter: string[] }> {
  const script = `ip link set lo up && echo open && exec sleep ${timeout / 1000}`;
  const holder = stack.use(new Background(["unshare", "--net", "sh", "-c", script]));
  await holder.printed("open");
  return { pid: holder.pid, enter: ["nsenter", "--net", `--target=${holder.pid}`] };
}

/** Three hosts on a bridge, which has a namespace of its own. */
async function makeHosts(stack: AsyncDisposableStack, work: string): Promise<Host[]> {
  const bridge = await openNamespace(stack);
  await run([...bridge.enter, "ip", "link", "add", "name", "br0", "up", "type", "bridge"]);
  const hosts: Host[] = [];
  for (const number of [1, 2, 3]) {
    const { pid, enter } = await openNamespace(stack);
    const [name, address] = [`host${number}`, `192.0.2.${number}`];
    const cable = `ip link add name ${name} up master br0 type veth peer name eth0 netns ${pid}`;
    await run([...bridge.enter, "sh", "-c", cable]);
    await run([...enter, "sh", "-c", `ip address add ${address}/24 dev eth0 && ip link set eth0 up`]);
    const directory = join(work, name);
    mkdirSync(directory);
    chownSync(directory, user, user);
    const asUser = [...enter, "setpriv", `--reuid=${user}`, `--regid=${user}`, "--clear-groups"];
    hosts.push({ name, client: `http://${address}:2379`, peer: `http://${address}:2380`, directory, enter: asUser });
  }
  return hosts;
}

/** Starts `etcd` as a service manager does. @param cluster more lines for its environment file. */
async function startService(stack: AsyncDisposableStack, host: Host, bin: string, cluster: readonly string[]) {
  const settings = [
    `ETCD_NAME=${host.name}`,
    `ETCD_DATA_DIR=${host.directory}/data`,
    `ETCD_LISTEN_CLIENT_URLS=${host.client},http://127.0.0.1:2379`,
    `ETCD_ADVERTISE_CLIENT_URLS=${host.client}`,
    `ETCD_LISTEN_PEER_URLS=${host.peer}`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS=${host.peer}`,
    "ETCD_INITIAL_CLUSTER_TOKEN=classic",
  ];
  writeFileSync(join(host.directory, "etcd.env"), [...settings, ...cluster, ""].join("\n"), { mode: 0o644 });
  const socket = join(host.directory, "notify");
  rmSync(socket, { force: true });
  const init = stack.use(await openNotifySocket(socket));
  const script = 'set -a && . ./etcd.env && PATH="$0" exec etcd';
  const options = { cwd: host.directory, env: { NOTIFY_SOCKET: socket } };
  return { init, etcd: stack.use(new Background([...host.enter, "sh", "-c", script, bin], options)) };
}

test("three hosts form a cluster, and one of them is removed, wiped and added again", { timeout, skip }, async () => {
  using work = temporaryDirectory();
  await using stack = new AsyncDisposableStack();
  copyFileSync(executable, join(work.path, "etcd"));
  symlinkSync("etcd", join(work.path, "etcdctl"));
  const hosts = await makeHosts(stack, work.path);
  const [first, second, third] = hosts as [Host, Host, Host];
  const ctl = (host: Host, ...words: string[]) => run([...host.enter, join(work.path, "etcdctl"), ...words]);
  const json = async (...words: string[]) => JSON.parse(await ctl(first, ...words, "-w", "json"));
  const members = async (): Promise<string[][]> =>
    (await ctl(first, "member", "list"))
      .trim()
      .split("\n")
      .map((line) => line.split(", "));
  const expectCluster = async (expected: readonly Host[]): Promise<void> => {
    assert.deepEqual(
      (await members()).map((columns) => columns.slice(1, 5).join(" ")).sort(),
      expected.map(({ name, peer, client }) => `started ${name} ${peer} ${client}`),
    );
    const health: { health: boolean }[] = await json("endpoint", "health", "--cluster");
    assert.deepEqual(
      health.map((one) => one.health),
      expected.map(() => true),
    );
    const statuses: { Status: { leader: number; header: { member_id: number } } }[] = await json(
      "endpoint",
      "status",
      "--cluster",
    );
    assert.equal(statuses.length, expected.length);
    assert.equal(statuses.filter(({ Status }) => Status.leader === Status.header.member_id).length, 1);
  };

  const initial = [`ETCD_INITIAL_CLUSTER=${hosts.map(({ name, peer }) => `${name}=${peer}`).join(",")}`];
  const services = await Promise.all(hosts.map((host) => startService(stack, host, work.path, initial)));
  for (const { init } of services) await init.printed("READY=1");
  await eventually(() => expectCluster(hosts));
  assert.equal(await ctl(third, "put", "before", "1"), "OK\n");

  // As in etcd, a change of members is refused until all have been connected for five seconds.
  const id = (await members()).find((columns) => columns[2] === third.name)?.[0] ?? "";
  assert.match(await eventually(() => ctl(first, "member", "remove", id)), /removed from cluster/);
  await services[2]?.etcd.ended;
  await eventually(() => expectCluster([first, second]));
  rmSync(join(third.directory, "data"), { recursive: true });

  const added = await eventually(() => ctl(first, "member", "add", third.name, `--peer-urls=${third.peer}`));
  const printed = added.split("\n").filter((line) => line.startsWith("ETCD_"));
  await (await startService(stack, third, work.path, printed)).init.printed("READY=1");
  await eventually(() => expectCluster(hosts));
  assert.equal(await ctl(third, "get", "before", "--consistency=s"), "before\n1\n");
  assert.equal(await ctl(third, "put", "after", "2"), "OK\n");
  assert.equal(await ctl(second, "get", "after"), "after\n2\n");
  assert.equal(await ctl(first, "del", "after"), "1\n");
  assert.equal(await ctl(third, "get", "after"), "");

  services[0]?.etcd.signal("SIGTERM");
  await services[0]?.init.printed("STOPPING=1");
});
