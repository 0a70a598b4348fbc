/** What one Patroni is told. */
export type NodeSettings = {
  readonly name: string;
  /** Holds the database, its sockets and passwords. */
  readonly directory: string;
  readonly postgresPort: number;
  readonly restPort: number;
  /** Directory of PostgreSQL's programs. */
  readonly postgresPrograms: string;
  readonly etcd: {
    /** "host:port" of each member. */
    readonly hosts: readonly string[];
    /** Patroni uses only these, and not the others in the member list. */
    readonly isPinned: boolean;
    /** File of the authority that has signed the members' certificates. */
    readonly authority: string;
    readonly user: string;
    readonly password: string;
  };
};

/** Name of the PostgreSQL cluster. */
export const scope = "orders";
/** Patroni's own default, where it keeps its keys: "/service/orders/leader" and so on. */
export const namespace = "/service";
export const superuser = { username: "postgres", password: "postgres-password" } as const;

/** Patroni's configuration file. It is YAML, of which JSON is a part. */
export function patroniConfiguration({ name, directory, etcd, ...settings }: NodeSettings): string {
  const restAddress = `127.0.0.1:${settings.restPort}`;
  const postgresAddress = `127.0.0.1:${settings.postgresPort}`;
  const configuration = {
    scope,
    namespace,
    name,
    restapi: { listen: restAddress, connect_address: restAddress },
    etcd3: {
      hosts: etcd.hosts,
      use_proxies: etcd.isPinned,
      protocol: "https",
      cacert: etcd.authority,
      username: etcd.user,
      password: etcd.password,
    },
    bootstrap: {
      dcs: {
        // The shortest times that Patroni accepts, but for one: an election of Quorate that has to be repeated may take
        // more than three seconds of retries.
        ttl: 20,
        loop_wait: 1,
        retry_timeout: 4,
        postgresql: { use_pg_rewind: true },
      },
      initdb: [{ encoding: "UTF8" }, { locale: "C" }, "data-checksums", "no-sync"],
    },
    postgresql: {
      listen: postgresAddress,
      connect_address: postgresAddress,
      data_dir: `${directory}/data`,
      bin_dir: settings.postgresPrograms,
      pgpass: `${directory}/pgpass`,
      authentication: {
        superuser,
        replication: { username: "replicator", password: "replicator-password" },
        rewind: { username: "rewinder", password: "rewinder-password" },
      },
      pg_hba: [
        "local all all scram-sha-256",
        "host all all 127.0.0.1/32 scram-sha-256",
        "host replication replicator 127.0.0.1/32 scram-sha-256",
      ],
      parameters: {
        unix_socket_directories: directory,
        shared_buffers: "16MB",
        fsync: "off", // processes are killed here, not machines
      },
    },
  };
  return JSON.stringify(configuration, undefined, 2);
}
