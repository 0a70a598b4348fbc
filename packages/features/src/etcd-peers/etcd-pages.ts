/** The routes of etcd's peer protocol, which a member serves while its cluster migrates from etcd to Quorate. */
export interface EtcdPages {
  /** False once the migration is finished. */
  readonly isOpen: boolean;
  advertisedEtcdVersion(): string;
  /** @returns undefined for other paths. */
  serve(request: Request, body: ReadableStream<Uint8Array> | undefined): Promise<Response> | undefined;
}
