// Starts `kube-apiserver` on loopback, and writes the files that its clients need.
import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Certificates } from "./certificates.js";
import { ProgramProcess } from "./program-process.js";

/** What the parts of one control plane share. The bearer of `token` is an administrator. */
export type Identity = Readonly<{ directory: string; certificates: Certificates; token: string }>;
/** Where an API server keeps its data. */
export type Store = { readonly urls: readonly string[]; readonly certificates?: Certificates };

/** Writes its files into `directory`. The API servers show the certificate of the members, whose names are the same. */
export function makeIdentity(directory: string, certificates: Certificates, token = "administrator"): Identity {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  writeFileSync(join(directory, "accounts.key"), privateKey.export({ type: "pkcs1", format: "pem" }));
  writeFileSync(join(directory, "tokens.csv"), `${token},administrator,1,system:masters\n`);
  return { directory, certificates, token };
}

/** Does not wait until it is ready. @param flags follow the usual ones, and override them. */
export function startApiServer(
  identity: Identity,
  store: Store,
  port: number,
  flags: readonly string[],
): ProgramProcess {
  const { ca, cert, key } = identity.certificates;
  const words = [
    `--etcd-servers=${store.urls.join(",")}`,
    ...Object.entries(store.certificates ?? {}).map(([kind, file]) => `--etcd-${kind}file=${file}`),
    ...["--bind-address=127.0.0.1", `--secure-port=${port}`, "--service-cluster-ip-range=10.0.0.0/24"],
    ...[`--tls-cert-file=${cert}`, `--tls-private-key-file=${key}`, `--client-ca-file=${ca}`],
    ...["--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key"],
    "--service-account-issuer=https://kubernetes.local",
    ...["--token-auth-file=tokens.csv", "--authorization-mode=RBAC", ...flags],
  ];
  const server = new ProgramProcess({ program: "kube-apiserver", words, directory: identity.directory });
  server.start();
  return server;
}

export function makeKubeconfig({ certificates, token }: Identity, url: string): string {
  const name = "quorate";
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server: url, "certificate-authority": certificates.ca } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  });
}
