import { Cluster, type MemberProcess, until } from "@quorate/tests-harness";
import type { Target } from "../configurations/clients/socket.js";
import { type Exchange, methods } from "./clients/exchange.js";
import { grpc } from "./clients/http2.js";

export type Setup = Readonly<{ name: string; size: number; hasTls: boolean }>;

/** The fields of responses that the workload reads. */
export type Reply = Readonly<{
  header?: { revision?: string; member_id?: string; cluster_id?: string; raft_term?: string };
  token?: string;
  key?: string;
  leader?: unknown;
  member?: { ID: string };
  members?: { ID: string; name?: string }[];
  events?: unknown[];
  fragment?: boolean;
  count?: string;
  storageVersion?: string;
}>;

const flags = [
  // A busy machine must not cause an election.
  "--heartbeat-interval=250",
  "--election-timeout=4000",
  "--bcrypt-cost=4",
  "--metrics=extensive",
];

/** A leader has changed by itself, or a server has given up on a handshake, as happens on an overloaded machine. */
export class Disturbed extends Error {}

/** With TLS, etcd frames every gRPC call differently. `probeTlsFraming` compares that once. */
function outcomeOf(aspects: Exchange["aspects"]): Exchange["aspects"] {
  const field = (name: string): string => aspects[`trailer ${name}`] ?? aspects[`header ${name}`] ?? "";
  return { status: `${field("grpc-status")} ${field("grpc-message")}`, messages: aspects.messages ?? "" };
}

/**
 * Go's protobuf library puts one or two spaces between the fields of an alarm, by a hash of the executable. The recorded
 * etcd 3.7.1 has two, and so must Quorate.
 */
const withRecordedSpacing = (text: string): string => text.replace(/(?<=memberID:\d+) (?=alarm:)/g, "  ");

/** A cluster of etcd or of Quorate, and its transcript. */
export class Side implements AsyncDisposable {
  readonly transcript = new Map<string, string>();
  readonly setup: Setup;
  readonly cluster: Cluster;
  readonly isEtcd: boolean;
  /** What each member has logged between a start and its readiness. */
  readonly startLogs: string[] = [];
  /** Names for the member and cluster IDs, which depend on the ports. */
  readonly #names = new Map<string, string>();

  constructor(setup: Setup, binary: string | undefined) {
    this.setup = setup;
    this.isEtcd = binary !== undefined;
    const tls = setup.hasTls ? ({ scheme: "https", flags: [...flags, "--auto-tls"] } as const) : { flags };
    // etcd logs errors at every orderly stop.
    this.cluster = new Cluster({ size: setup.size, binary, explained: binary === undefined ? [] : [/^/], ...tls });
  }

  member(index: number): MemberProcess {
    const member = this.cluster.members[index];
    if (member === undefined) throw new Error(`there is no member ${index}`);
    return member;
  }

  target({ clientPort }: MemberProcess): Target {
    return { port: clientPort, tls: this.setup.hasTls ? { rejectUnauthorized: false } : undefined };
  }

  name(id: string | undefined, name: string): void {
    if (id !== undefined) this.#names.set(id, name).set(BigInt(id).toString(16), name);
  }

  idOf(name: string): string | undefined {
    return [...this.#names].find(([, known]) => known === name)?.[0];
  }

  /** Replaces IDs, ports and directories, which differ between any two clusters. */
  anonymize(text: string): string {
    return (this.isEtcd ? withRecordedSpacing(text) : text)
      .replace(/\b[0-9a-f]{12,20}\b/g, (id) => this.#names.get(id) ?? id)
      .replace(/127\.0\.0\.1:\d+/g, "ADDRESS")
      .replace(/quorate-member-\w{6}/g, "DIRECTORY");
  }

  note(name: string, value: string): void {
    if (this.transcript.has(name)) throw new Error(`"${name}" has been recorded already`);
    this.transcript.set(name, this.anonymize(value));
  }

  noteAspects(name: string, aspects: Exchange["aspects"]): void {
    const isGrpc = name.startsWith("grpc ");
    if (isGrpc && aspects.frames === undefined) throw new Disturbed(`the connection of ${name} was closed`);
    const compared = isGrpc && this.setup.hasTls ? outcomeOf(aspects) : aspects;
    for (const [aspect, value] of Object.entries(compared)) this.note(`${name}: ${aspect}`, value);
  }

  /** A gRPC call that is not recorded. @throws if it fails. */
  async ask(member: MemberProcess, name: string, request: object = {}, metadata = {}): Promise<Reply> {
    const method = methods.get(name);
    if (method === undefined) throw new Error(`there is no method ${name}`);
    const exchange = grpc(this.target(member), method, metadata);
    exchange.send(JSON.stringify(request));
    exchange.halfClose();
    const line = await exchange.inbox.next();
    await exchange.inbox.rest().finally(exchange.close);
    if (line.startsWith("end:")) throw new Error(`${name} failed: ${JSON.stringify(exchange.aspects)}`);
    return JSON.parse(line);
  }

  /** Waits until the member serves and has applied the cluster version. */
  async awaitReady(member: MemberProcess): Promise<void> {
    const check = async () => {
      const { header, storageVersion } = await this.ask(member, "Maintenance/Status");
      this.name(header?.member_id, member.name);
      this.name(header?.cluster_id, "CLUSTER");
      return storageVersion?.startsWith("3.7") === true;
    };
    await member.waitForLog("ready to serve client requests");
    await until(`${member.name} to serve`, check);
    this.startLogs.push(member.log.slice(member.log.lastIndexOf('"msg":"Running: "')));
  }

  /** Starts the members, and makes the first one the leader. */
  async start(): Promise<void> {
    const { members } = await this.cluster.launch();
    for (const member of members) await this.awaitReady(member);
    // Each member gets a turn, so that the log has a transfer whoever has won the election.
    for (const member of members.toReversed()) await this.moveLeader(member);
  }

  async moveLeader(to: MemberProcess): Promise<void> {
    const targetID = this.idOf(to.name);
    await until(`${to.name} to lead`, async () => {
      const running = this.cluster.members.filter(({ isRunning }) => isRunning);
      const leaders = await Promise.all(running.map(async (one) => (await this.ask(one, "Maintenance/Status")).leader));
      if (leaders.every((leader) => leader === targetID)) return true;
      const from = running.find(({ name }) => this.idOf(name) === leaders[0]);
      if (from !== undefined) await this.ask(from, "Maintenance/MoveLeader", { targetID });
      return false;
    });
  }

  /** Waits until every member has applied all acknowledged writes. It sends the same calls each time. */
  async catchUp(): Promise<void> {
    for (const member of this.cluster.members) await this.ask(member, "Auth/AuthStatus");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.dispose();
  }
}
