import { cpSync, existsSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, type ClientOptions, createClient } from "@quorate/client";
import { Cluster, eventually, type MemberOptions, MemberProcess, until } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { scratchDirectory } from "../process/scratch.js";

const ready = "ready to serve client requests";
const fixture = (name: string): string =>
  join(import.meta.dirname, "../../../../../packages/transport/test/fixtures", name);
const dataOf = (member: MemberProcess, path = ""): string => join(member.directory, "data", path);

function clientOf({ clientUrl }: MemberProcess, options: Partial<ClientOptions> = {}): Client {
  const client = createClient({ endpoints: clientUrl, ...options });
  onTestFinished(() => client.close());
  return client;
}

async function clusterOf(size: number, options: MemberOptions = {}): Promise<readonly MemberProcess[]> {
  const cluster = await new Cluster({ size, ...options }).launch();
  onTestFinished(() => cluster.dispose());
  for (const member of cluster.members) await member.waitForLog(ready);
  return cluster.members;
}

/** The harness also sets an --initial-cluster of this member alone, which must never be bootstrapped. */
async function joinerOf(seeds: readonly MemberProcess[], options: MemberOptions = {}): Promise<MemberProcess> {
  const flags = [`--join=${seeds.map(({ clientUrl }) => clientUrl)}`, ...(options.flags ?? [])];
  const member = await MemberProcess.prepare({ name: "joiner", ...options, flags });
  onTestFinished(() => member.dispose());
  return member;
}

async function startReady(member: MemberProcess): Promise<void> {
  const before = member.log.split(ready).length;
  member.start();
  await member.waitForLog(ready, before);
}

async function expectVoter(member: MemberProcess, size: number, options: Partial<ClientOptions> = {}): Promise<bigint> {
  const client = clientOf(member, options);
  const { header, members } = await eventually(() => client.cluster.members());
  expect(members.map(({ isLearner }) => isLearner)).toEqual(Array(size).fill(false));
  expect(await client.text.get("greeting")).toMatchObject({ value: "hello" });
  expect(existsSync(dataOf(member, "member/joining"))).toBe(false);
  return header.memberId;
}

async function expectRejection(member: MemberProcess, text: string): Promise<void> {
  member.start();
  expect(await member.exit).toMatchObject({ code: 1 });
  expect(member.log).toContain(text);
  expect(globSync(dataOf(member, "member/wal/*.wal"))).toEqual([]);
}

describe("--join", () => {
  it("adds two members at once, and has no effect once they have data", async () => {
    const [first] = (await clusterOf(1)) as [MemberProcess];
    await clientOf(first).text.put("greeting", "hello");
    const second = await joinerOf([first], { name: "second", flags: ["--initial-cluster="] });
    const third = await joinerOf([second, first], { name: "third" });
    await Promise.all([startReady(second), startReady(third)]);
    await expectVoter(third, 3);
    const id = await expectVoter(second, 3);

    await Promise.all([first.stop(), second.stop()]);
    await startReady(second);
    expect(await expectVoter(second, 3)).toBe(id);
  });

  it("replaces a member that has lost its data or its log, and keeps what is left", async () => {
    const [first, second, lost] = (await clusterOf(3)) as [MemberProcess, MemberProcess, MemberProcess];
    await clientOf(first).text.put("greeting", "hello");
    const ids = [await expectVoter(lost, 3)];
    await lost.stop("SIGKILL");
    const member = await joinerOf([first, second, lost], { clientPort: lost.clientPort, peerPort: lost.peerPort });
    await startReady(member);
    ids.push(await expectVoter(member, 3));

    await member.stop();
    rmSync(dataOf(member, "member/wal"), { recursive: true });
    const database = readFileSync(dataOf(member, "member/snap/db"));
    await startReady(member);
    ids.push(await expectVoter(member, 3));
    const copies = globSync(dataOf(member, "member/snap/lost-*/db"));
    expect(copies.map((path) => readFileSync(path).equals(database))).toEqual([true]);

    await clientOf(member).text.put("later", "entry");
    await Promise.all([member.stop(), second.stop()]);
    const [segment] = globSync(dataOf(member, "member/wal/*.wal")) as [string];
    const corrupt = readFileSync(segment);
    corrupt.write("j", corrupt.indexOf("hello"));
    writeFileSync(segment, corrupt);
    member.explain("corruption");
    // An earlier join may have logged this too, if a member had not yet applied the removal.
    const advice = "Joining needs a quorum";
    const next = member.log.split(advice).length;
    member.start();
    await member.waitForLog(advice, next);
    expect(member.log).toContain("wal/corrupt");
    expect(readFileSync(segment).equals(corrupt)).toBe(true);
    second.start();
    await member.waitForLog(ready, 3);
    ids.push(await expectVoter(member, 3));
    const segments = globSync(dataOf(member, "member/wal/lost-*/*.wal"));
    expect(segments.map((path) => readFileSync(path).equals(corrupt))).toEqual([true]);
    expect(new Set(ids).size).toBe(4);
  });

  it("replaces a member whose leader finds its log outdated, and keeps the history of its repairs", async () => {
    const [first, second] = (await clusterOf(2)) as [MemberProcess, MemberProcess];
    const member = await joinerOf([first, second]);
    await startReady(member);
    await member.stop();
    const older = join(scratchDirectory(), "older");
    writeFileSync(dataOf(member, "member/snap/db.integrity"), '{"repairCount":2,"repairs":[]}');
    cpSync(dataOf(member), older, { recursive: true });
    await startReady(member);
    await clientOf(first).text.put("greeting", "hello");
    const id = await expectVoter(member, 3);
    await member.stop();
    rmSync(dataOf(member), { recursive: true });
    cpSync(older, dataOf(member), { recursive: true });
    member.explain("restart", /the log is outdated/);
    await startReady(member);
    expect(member.log).toContain("raft/log-lost");
    expect(await expectVoter(member, 3)).not.toBe(id);
    expect(globSync(dataOf(member, "member/snap/lost-*/db"))).toHaveLength(1);
    expect(readFileSync(dataOf(member, "member/snap/db.integrity"), "utf8")).toContain('"repairCount":2');
    expect(existsSync(dataOf(member, "member/snap/log-outdated"))).toBe(false);
  });

  it("keeps a member with an outdated log that has forced a new cluster", async () => {
    const [first] = (await clusterOf(1)) as [MemberProcess];
    await clientOf(first).text.put("greeting", "hello");
    await first.stop();
    writeFileSync(dataOf(first, "member/snap/log-outdated"), "");
    await using absent = await MemberProcess.prepare();
    for (const flags of [["--force-new-cluster"], []]) {
      const member = await joinerOf([absent], { flags: [`--data-dir=${dataOf(first)}`, ...flags] });
      await startReady(member);
      await expectVoter(member, 1);
      await member.stop();
    }
  });

  it("resumes after kills", async () => {
    const [first] = (await clusterOf(1)) as [MemberProcess];
    await clientOf(first).text.put("greeting", "hello");
    const member = await joinerOf([first]);
    for (const files of ["member/lock", "member/joining", "member/wal/*.wal", "member/snap/db"]) {
      member.start();
      while (globSync(dataOf(member, files)).length === 0 && member.isRunning) await sleep(1);
      await member.stop("SIGKILL");
    }
    await startReady(member);
    await expectVoter(member, 2);
  });

  it("displaces neither a running member nor one whose address it does not have", async () => {
    const [first, , third] = (await clusterOf(3)) as [MemberProcess, MemberProcess, MemberProcess];
    const { members } = await clientOf(first).cluster.members();
    const member = await joinerOf([first], { advertisedPeerPort: third.peerPort });
    member.start();
    await member.waitForLog("has this member's peer URL and is running");
    await third.stop();
    await member.waitForLog("that URL does not lead to this process");
    expect((await clientOf(first).cluster.members()).members).toEqual(members);
    expect(await member.stop()).toMatchObject({ signal: "SIGTERM" });
  });

  it("does not promote a learner that an operator has added", async () => {
    const [first] = (await clusterOf(1)) as [MemberProcess];
    const member = await joinerOf([first]);
    await clientOf(first).cluster.add([member.peerUrl], { isLearner: true });
    await using manual = await MemberProcess.prepare({
      name: "joiner",
      peerPort: member.peerPort,
      flags: [
        `--data-dir=${dataOf(member)}`,
        "--initial-cluster-state=existing",
        `--initial-cluster=m1=${first.peerUrl},joiner=${member.peerUrl}`,
      ],
    });
    await startReady(manual);
    await manual.stop();
    await startReady(member);
    expect(await clientOf(member).maintenance.status()).toMatchObject({ isLearner: true });
  });

  it("needs the root role, from a password file or a client certificate", async () => {
    const serverTls = [`--cert-file=${fixture("server.crt")}`, `--key-file=${fixture("server.key")}`];
    const flags = [...serverTls, `--trusted-ca-file=${fixture("ca.crt")}`, "--client-cert-auth", "--bcrypt-cost=4"];
    const [first] = (await clusterOf(1, { scheme: "https", flags })) as [MemberProcess];
    const file = (name: string) => ({ file: fixture(name) });
    const tls = { ca: file("ca.crt"), cert: file("client.crt"), key: file("client.key") };
    const admin = clientOf(first, { tls });
    await admin.text.put("greeting", "hello");
    for (const user of ["root", "alice", "bob"]) await admin.auth.addUser(user, "secret");
    await admin.auth.addRole("root");
    for (const user of ["root", "alice"]) await admin.auth.grantRole(user, "root");
    await admin.auth.enable();
    const secure = (...more: string[]) => joinerOf([first], { scheme: "https", flags: [...flags, ...more] });
    const password = join(scratchDirectory(), "password");
    const as = (user: string) => secure(`--join-user=${user}`, `--join-password-file=${password}`);

    await expectRejection(await secure(), "Joining needs the root role");
    await expectRejection(await as("root"), `open ${password}: no such file`);
    writeFileSync(password, "wrong\n");
    await expectRejection(await as("root"), "authentication failed");
    writeFileSync(password, "s\xe9cret", "latin1");
    await expectRejection(await as("root"), "which is not UTF-8");
    writeFileSync(password, "\ufeffsecret\r\n\n");
    await expectRejection(await as("bob"), "permission denied");
    expect((await admin.cluster.members()).members).toHaveLength(1);

    const certified = await secure(`--join-cert=${fixture("client.crt")}`, `--join-key=${fixture("client.key")}`);
    const members = [await as("root"), certified];
    await Promise.all(members.map(startReady));
    for (const member of members) await expectVoter(member, 3, { tls });
    expect(members[0]?.log).not.toContain("secret");
  });

  it("never bootstraps a cluster", async () => {
    await using absent = await MemberProcess.prepare();
    await expectRejection(await joinerOf([absent], { clientPort: absent.clientPort }), "lists only its own client URL");
    await expectRejection(await joinerOf([absent], { flags: ["--force-new-cluster"] }), "needs a log");
    const member = await joinerOf([absent]);
    member.start();
    await until("the reason", () => member.log.includes("Check that --join lists client URLs of running members"));
    expect(member.log).not.toContain("Resolution note");
    expect(readdirSync(dataOf(member, "member"))).not.toContain("wal");
  });
});
