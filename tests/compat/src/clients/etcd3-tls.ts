import { readFileSync } from "node:fs";
import type { IOptions } from "etcd3";

/**
 * The options with which `etcd3` reaches test members over TLS. grpc-js sends an endpoint's host as the server name,
 * and Node 26 refuses an IP address there, so the endpoints get the other name in the members' certificate.
 * @param urls separated by commas.
 */
export function etcd3Tls(urls: string, caFile: string): Pick<IOptions, "hosts" | "credentials"> {
  return {
    hosts: urls.replaceAll("127.0.0.1", "localhost").split(","),
    credentials: { rootCertificate: readFileSync(caFile) },
  };
}
