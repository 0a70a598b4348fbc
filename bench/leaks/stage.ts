// Three instrumented members with mutual TLS, authentication, a continuous backup, and the export of traces and metrics.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempDisposableSync, readFileSync, renameSync } from "node:fs";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";
import type { StatusResponse } from "@quorate/proto";
import {
  Cluster,
  eventually,
  findFreePort,
  issueCertificate,
  makeCertificates,
  type MemberProcess,
  ModelStore,
  serveModelStore,
  until,
} from "@quorate/tests-harness";
import { Connection, type Origin } from "./connection.ts";
import { makeInstrumentedBuild } from "./instrumented-build.ts";

const smallHistories = [
  ...["--memory-limit=256MiB", "--max-wals=1", "--snapshot-count=1000", "--snapshot-catchup-entries=100"],
  ...["--backup-retention-count=1", "--backup-max-lag=1s", "--bcrypt-cost=4"],
];

/** Accepts every OTLP export, with nothing that would slowly fill a table of headers. @returns its address. */
async function serveCollector(cleanup: AsyncDisposableStack): Promise<string> {
  const server = createServer({ settings: { headerTableSize: 0 } }, (request, response) => {
    response.sendDate = false;
    request.resume().on("end", () => {
      response.writeHead(200, { "content-type": "application/grpc" }).addTrailers({ "grpc-status": "0" });
      response.end(Buffer.alloc(5));
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  cleanup.defer(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export class Stage {
  readonly bucket = new ModelStore();
  readonly #cleanup: AsyncDisposableStack;
  readonly #directory: string;
  readonly #metricsPorts = new Map<string, number>();
  readonly #connections = new Map<MemberProcess, Connection>();
  #cluster: Cluster | undefined;
  #root: SecureContext | undefined;
  #nameless: SecureContext | undefined;
  #serial = 0;

  constructor(cleanup: AsyncDisposableStack) {
    this.#cleanup = cleanup;
    this.#directory = cleanup.use(mkdtempDisposableSync(join(tmpdir(), "quorate-leaks-"))).path;
  }

  get cluster(): Cluster {
    return this.#cluster ?? assert.fail("the stage has not started");
  }

  get members(): readonly MemberProcess[] {
    return this.cluster.members;
  }

  /** These two are never restarted, and have their roles at each checkpoint. The third member is the one that fails. */
  get observed(): readonly [leader: MemberProcess, follower: MemberProcess] {
    return this.members.slice(0, 2) as [MemberProcess, MemberProcess];
  }

  /** A certificate without a common name, which the JSON gateway requires. */
  get namelessContext(): SecureContext {
    return this.#nameless ?? assert.fail("the stage has not started");
  }

  async start(): Promise<void> {
    const { ca, cert, key } = makeCertificates(this.#directory);
    this.#root = this.#issue("root", "/CN=root");
    this.#nameless = this.#issue("nameless", "/O=tests");
    const store = await serveModelStore(this.bucket);
    this.#cleanup.defer(store.close);
    const collector = await serveCollector(this.#cleanup);
    const tls = ["", "peer-"].flatMap((port) => [
      ...[`--${port}cert-file=${cert}`, `--${port}key-file=${key}`],
      ...[`--${port}trusted-ca-file=${ca}`, `--${port}client-cert-auth`],
    ]);
    for (const name of ["m1", "m2"]) this.#metricsPorts.set(name, await findFreePort());
    this.#cluster = new Cluster({
      size: 3,
      binary: makeInstrumentedBuild(this.#directory),
      scheme: "https",
      peerScheme: "https",
      flags: [
        ...[...tls, ...smallHistories, "--strict-reconfig-check=false"],
        ...[`--backup-url=${store.url}/backup`, `--backup-s3-endpoint=${store.endpoint}`],
        ...["--enable-distributed-tracing", `--distributed-tracing-address=${collector}`],
        ...["--distributed-tracing-sampling-rate=100", `--metrics-export-address=${collector}`],
      ],
      environment: {
        AWS_ACCESS_KEY_ID: "leaks",
        AWS_SECRET_ACCESS_KEY: "leaks",
        AWS_REGION: "us-east-1",
        AWS_EC2_METADATA_DISABLED: "true",
        NODE_COMPILE_CACHE: join(this.#directory, "code"),
      },
      optionsOf: (name) => {
        const port = this.#metricsPorts.get(name);
        return { flags: port === undefined ? [] : [`--listen-metrics-urls=http://127.0.0.1:${port}`] };
      },
    });
    this.#cleanup.use(await this.#cluster.launch());
    this.#cleanup.defer(() => {
      for (const connection of this.#connections.values()) connection[Symbol.dispose]();
    });
    await this.lead(this.observed[0]);
    const root = this.at(this.observed[0]);
    await root.call("Auth/UserAdd", { name: "root", password: "root" });
    await root.call("Auth/UserGrantRole", { user: "root", role: "root" });
    await root.call("Auth/AuthEnable");
  }

  /** A name that has not been used before. */
  newName(): string {
    return String(++this.#serial).padStart(9, "0");
  }

  /** A loopback address and a program that no member has seen before. */
  newOrigin(): Required<Origin> {
    const name = this.newName();
    const address = `127.${1 + (Math.floor(this.#serial / 62_500) % 250)}.${Math.floor(this.#serial / 250) % 250}.${1 + (this.#serial % 250)}`;
    return { address, program: `program-${name} grpc-go/1.80.0` };
  }

  /** A new connection of the root user. */
  connect(member: MemberProcess, origin: Origin = {}): Connection {
    return new Connection(member.clientPort, this.#root ?? assert.fail("the stage has not started"), origin);
  }

  /** The lasting connection to a member. */
  at(member: MemberProcess): Connection {
    const connection = this.#connections.get(member) ?? this.connect(member);
    this.#connections.set(member, connection);
    return connection;
  }

  metricsUrlOf({ name }: MemberProcess): string {
    return `http://127.0.0.1:${this.#metricsPorts.get(name)}`;
  }

  async statusOf(member: MemberProcess): Promise<{ id: bigint; leader: bigint; revision: bigint }> {
    const { header, leader } = await eventually(() => this.at(member).call<StatusResponse>("Maintenance/Status"));
    return { id: header?.memberId ?? 0n, leader, revision: header?.revision ?? 0n };
  }

  /** Transfers the leadership to this member, and waits until all members serve linearizable reads. */
  async lead(member: MemberProcess): Promise<void> {
    await until(`${member.name} to lead`, async () => {
      for (const one of this.members) await this.at(one).call("KV/Range", { key: Buffer.from("any") });
      const { id, leader } = await this.statusOf(member);
      if (id === leader) return true;
      for (const one of this.members) await this.at(one).attempt("Maintenance/MoveLeader", { targetID: id });
      return false;
    });
  }

  /** Kills a member and deletes its data. */
  async discard(member: MemberProcess): Promise<void> {
    this.#connections.get(member)?.[Symbol.dispose]();
    this.#connections.delete(member);
    await this.cluster.discard(member);
  }

  /** Uploads a base of data that has changed, and waits until the retention has deleted the previous ones. */
  async backUp(): Promise<void> {
    const bases = () => [...this.bucket.objects.keys()].filter((name) => name.includes("/base/"));
    const before = bases();
    const isReplaced = (): boolean => bases().length === 1 && !before.includes(String(bases()[0]));
    // A change of the leader cancels the request.
    await eventually(
      async () => {
        await this.at(this.observed[0]).call("Insight/BackupNow");
        await until(() => `one new base instead of ${bases()}`, isReplaced, { withinMs: 20_000 });
      },
      { withinMs: 180_000 },
    );
  }

  async whilePaused<Result>(members: readonly MemberProcess[], body: () => Promise<Result>): Promise<Result> {
    for (const { pid } of members) process.kill(Number(pid), "SIGSTOP");
    try {
      return await body();
    } finally {
      for (const { pid } of members) process.kill(Number(pid), "SIGCONT");
    }
  }

  /** Gives the members and the root user new certificates. The members keep their key, so one rename replaces it all. */
  renewCertificates(): void {
    issueCertificate(this.#directory, "renewed", { subject: "/CN=member", key: "member.key" });
    renameSync(join(this.#directory, "renewed.crt"), join(this.#directory, "member.crt"));
    this.#root = this.#issue("root", `/O=${this.newName()}/CN=root`);
  }

  #issue(name: string, subject: string): SecureContext {
    issueCertificate(this.#directory, name, { subject });
    const [ca, cert, key] = ["authority.crt", `${name}.crt`, `${name}.key`].map((file) =>
      readFileSync(join(this.#directory, file)),
    );
    return createSecureContext({ ca, cert, key });
  }
}
