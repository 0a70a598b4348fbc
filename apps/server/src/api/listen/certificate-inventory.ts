import { readFileSync } from "node:fs";
import { type Clock, readTlsFiles, type TlsFiles } from "@quorate/common";
import { type CertificateExpiry, expiriesIn } from "../../certificates/expiry.js";
import { type ClientObservation, RecentClients } from "../../certificates/recent-clients.js";
import type { Config } from "../../config/config.js";
import { loadTlsFiles, type TlsPaths } from "../../config/tls-paths.js";
import { keepLastGood } from "./last-good.js";
import { type ClientObserver, observeClients } from "./observe-clients.js";
import { haveSameContents } from "./tls-context.js";

/** Files that are loaded together, and the flags that name the certificate and the authorities. */
export type CertificateFiles = TlsPaths & Readonly<{ certFlag: string; caFlag: string }>;

/**
 * Tracks the certificates whose expiry would cause an outage: those in the process's files, and those of recent
 * clients.
 */
export class CertificateInventory {
  /** Records the client certificates that the listeners of this thread accept. */
  readonly observeClient: ClientObserver;
  readonly #clients: RecentClients;
  readonly #readers: readonly (() => readonly CertificateExpiry[])[];

  constructor(files: readonly CertificateFiles[], clock: Clock) {
    this.#clients = new RecentClients(clock);
    this.observeClient = observeClients(this.recordClient, clock);
    this.#readers = files.map(expiryReader);
  }

  /** Records a client certificate, also one that another thread has observed. */
  readonly recordClient = (observation: ClientObservation): void => this.#clients.record(observation);

  /** Reads the files as a handshake would, so a renewal shows without one. Call it once when they are first loaded. */
  readonly list = (): CertificateExpiry[] => [...this.#readers.flatMap((read) => read()), ...this.#clients.list()];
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
function expiryReader(paths: CertificateFiles): () => readonly CertificateExpiry[] {
  const read = keepLastGood<{ files: TlsFiles; expiries: CertificateExpiry[] }>(
    (last) => {
      const files = loadTlsFiles(paths, readFileSync);
      if (last !== undefined && haveSameContents(files, last.files)) return last;
      const { cert = "", ca = "" } = readTlsFiles(files);
      const own = expiriesIn(cert, paths.certFlag, paths.certFile, { isChain: true });
      return { files, expiries: [...own, ...expiriesIn(ca, paths.caFlag, paths.trustedCaFile ?? "")] };
    },
    () => {},
  );
  return () => {
    try {
      return read().expiries;
    } catch {
      return []; // The files have never been usable, so nothing is loaded from them.
    }
  };
}
