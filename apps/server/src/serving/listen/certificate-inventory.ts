import type { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { type Clock, readTlsFiles, type TlsFiles } from "@quorate/common";
import type { CertificateExpiry } from "@quorate/core/contract";
import { AuthorityUse } from "@quorate/proto/internal";
import { authorityName, authorityOf, ClientAuthorities } from "../../certificates/authorities.js";
import { certificatesPerFileMax, expiriesIn, parseCertificates } from "../../certificates/expiry.js";
import { type ClientObservation, RecentClients } from "../../certificates/recent-clients.js";
import type { Config } from "../../config/config.js";
import { loadTlsFiles, type TlsPaths } from "../../config/tls-paths.js";
import { keepLastGood } from "./last-good.js";
import { type ClientObserver, observeClients } from "./observe-clients.js";
import { haveSameContents } from "./tls-context.js";

/** Files that are loaded together, and the flags that name the certificate and the authorities. */
export type CertificateFiles = TlsPaths & Readonly<{ certFlag: string; caFlag: string }>;

/** The contents of `CertificateFiles`. */
type Loaded = Readonly<{
  paths: CertificateFiles;
  files: TlsFiles;
  expiries: readonly CertificateExpiry[];
  chain: readonly X509Certificate[];
  trusted: readonly X509Certificate[];
}>;

/**
 * Tracks the certificates whose expiry would cause an outage: those in the process's files, and those of recent
 * clients. It also knows the authorities that they come from.
 */
export class CertificateInventory {
  /** Records the client certificates that the listeners of this thread accept. */
  readonly observeClient: ClientObserver;
  readonly #clients: RecentClients;
  readonly #clientAuthorities: ClientAuthorities;
  readonly #readers: readonly (() => Loaded[])[];
  #lastUses: Readonly<{ loaded: readonly Loaded[]; uses: readonly AuthorityUse[] }> = { loaded: [], uses: [] };

  constructor(files: readonly CertificateFiles[], clock: Clock) {
    this.#clients = new RecentClients(clock);
    this.#clientAuthorities = new ClientAuthorities(clock);
    this.observeClient = observeClients(this.recordClient, clock);
    this.#readers = files.map(readerOf);
  }

  /** Records a client certificate, also one that another thread has observed. */
  readonly recordClient = (observation: ClientObservation): void => {
    this.#clients.record(observation);
    this.#clientAuthorities.record(observation);
  };

  /** Reads the files as a handshake would, so a renewal shows without one. Call it once when they are first loaded. */
  readonly list = (): CertificateExpiry[] => [
    ...this.#load().flatMap(({ expiries }) => expiries),
    ...this.#clients.list(),
  ];

  /** The authorities that the files trust, and those that the certificates of the files and of clients come from. */
  authorityUses(): AuthorityUse[] {
    const loaded = this.#load();
    if (loaded.some((one, at) => one !== this.#lastUses.loaded[at])) this.#lastUses = { loaded, uses: usesIn(loaded) };
    return [...this.#lastUses.uses, ...this.#clientAuthorities.list()];
  }

  #load(): Loaded[] {
    return this.#readers.flatMap((read) => read());
  }
}

function usesIn(loaded: readonly Loaded[]): AuthorityUse[] {
  const allTrusted = loaded.flatMap(({ trusted }) => trusted);
  return loaded.flatMap(({ paths, chain, trusted }) => [
    ...(chain.length === 0
      ? []
      : [AuthorityUse.create({ authority: authorityOf(chain, [...trusted, ...allTrusted]), source: paths.certFlag })]),
    ...[...new Set(trusted.slice(0, certificatesPerFileMax).map(authorityName))].map((authority) =>
      AuthorityUse.create({ authority, source: paths.caFlag, trusted: true }),
    ),
  ]);
}

export function certificateFilesOf({ tls, peerTls, bootstrap }: Config): CertificateFiles[] {
  const all: CertificateFiles[] = [];
  if (tls !== undefined) all.push({ ...tls, certFlag: "cert-file", caFlag: "trusted-ca-file" });
  if (peerTls !== undefined) all.push({ ...peerTls, certFlag: "peer-cert-file", caFlag: "peer-trusted-ca-file" });
  if (peerTls !== undefined && peerTls.clientCertFile !== peerTls.certFile) {
    const { clientCertFile: certFile, clientKeyFile: keyFile } = peerTls;
    all.push({ certFile, keyFile, certFlag: "peer-client-cert-file", caFlag: "" });
  }
  // The files of --join are needed only when the member rejoins under a new ID, which is the worst time to find them
  // expired.
  const { cert, key, ca } = bootstrap.join?.tls ?? {};
  if (cert !== undefined && cert.file !== tls?.certFile) {
    all.push({ certFile: cert.file, keyFile: key?.file ?? "", certFlag: "join-cert", caFlag: "" });
  }
  if (ca !== undefined && ca.file !== tls?.trustedCaFile) {
    all.push({ certFile: "", keyFile: "", trustedCaFile: ca.file, certFlag: "", caFlag: "join-cacert" });
  }
  return all;
}

/**
 * Like the listeners, the reader keeps the last usable files. The listeners log the problem, so the reader does not.
 */
function readerOf(paths: CertificateFiles): () => Loaded[] {
  const read = keepLastGood<Loaded>(
    (last) => {
      const files = loadTlsFiles(paths, readFileSync);
      if (last !== undefined && haveSameContents(files, last.files)) return last;
      const { cert = "", ca = "" } = readTlsFiles(files);
      const own = expiriesIn(cert, paths.certFlag, paths.certFile, { isChain: true });
      const expiries = [...own, ...expiriesIn(ca, paths.caFlag, paths.trustedCaFile ?? "")];
      return { paths, files, expiries, chain: parseCertificates(cert), trusted: parseCertificates(ca) };
    },
    () => {},
  );
  return () => {
    try {
      return [read()];
    } catch {
      return []; // The files have never been usable, so nothing is loaded from them.
    }
  };
}
