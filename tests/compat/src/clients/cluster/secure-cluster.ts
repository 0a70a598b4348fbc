import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Certificates,
  Cluster,
  type ClusterOptions,
  makeCertificates,
  type MemberProcess,
} from "@quorate/tests-harness";
import { Etcd3 } from "etcd3";
import { etcd3Tls } from "../etcd3-tls.js";

const ready = "ready to serve client requests";

/** `users` are names; each one's password is its name with "-password" after it. */
type SecureOptions = Pick<ClusterOptions, "optionsOf"> & {
  readonly users: readonly string[];
  /** Default 3. */
  readonly size?: number;
  readonly tokenTtlSeconds?: number;
  readonly jwtTtlSeconds?: number;
};

/**
 * Members with TLS towards clients and each other. With users, auth is on and `user` may read and write below `user/`;
 * without, clients have to show a certificate of the same authority.
 */
export class SecureCluster extends Cluster {
  readonly certificates: Certificates;
  readonly #directory: string;

  private constructor(options: SecureOptions, directory: string) {
    const { users, size = 3, tokenTtlSeconds, jwtTtlSeconds, optionsOf } = options;
    const certificates = makeCertificates(directory);
    const { ca, cert, key } = certificates;
    const flags = [
      ...[`--cert-file=${cert}`, `--key-file=${key}`],
      ...[`--peer-cert-file=${cert}`, `--peer-key-file=${key}`, `--peer-trusted-ca-file=${ca}`],
      "--peer-client-cert-auth",
      ...(tokenTtlSeconds === undefined ? [] : [`--auth-token-ttl=${tokenTtlSeconds}`]),
      ...(jwtTtlSeconds === undefined
        ? []
        : [`--auth-token=jwt,sign-method=ES256,priv-key=${key},ttl=${jwtTtlSeconds}s`]),
      ...(users.length === 0 ? ["--client-cert-auth", `--trusted-ca-file=${ca}`] : ["--bcrypt-cost=4"]),
    ];
    super({ size, scheme: "https", peerScheme: "https", flags, optionsOf });
    this.certificates = certificates;
    this.#directory = directory;
  }

  static async launch(options: SecureOptions): Promise<SecureCluster> {
    const cluster = new SecureCluster(options, mkdtempSync(join(tmpdir(), "quorate-secure-")));
    try {
      const { members, certificates } = await cluster.prepare();
      await Promise.all(members.map((member) => cluster.restart(member)));
      if (options.users.length > 0) await enableAuth(members[0]?.clientUrl ?? "", certificates.ca, options.users);
      return cluster;
    } catch (error) {
      await cluster.dispose();
      throw error;
    }
  }

  /** Starts a member that does not run, and waits until it serves. */
  async restart(member: MemberProcess): Promise<void> {
    const starts = member.log.split(ready).length;
    member.start();
    await member.waitForLog(ready, starts);
  }

  override async dispose(): Promise<void> {
    await super.dispose().finally(() => rmSync(this.#directory, { recursive: true, force: true }));
  }
}

async function enableAuth(url: string, ca: string, users: readonly string[]): Promise<void> {
  const client = new Etcd3(etcd3Tls(url, ca));
  try {
    for (const name of ["root", ...users]) {
      const role = client.role(name);
      await role.create();
      if (name !== "root") await role.grant({ permission: "Readwrite", range: client.range({ prefix: `${name}/` }) });
      const user = client.user(name);
      await user.create(`${name}-password`);
      await user.addRole(name);
    }
    await client.auth.authEnable();
  } finally {
    client.close();
  }
}
