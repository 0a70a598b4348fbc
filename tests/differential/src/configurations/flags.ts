import type { MemberOptions } from "@quorate/tests-harness";
import type { Pki } from "./pki.js";
import type { Setup } from "./sample.js";

export const tokenSeconds = 6;

const when = (applies: boolean, ...flags: string[]): string[] => (applies ? flags : []);

function tlsFlags(prefix: "--" | "--peer-", mode: Setup["clientTls"], pki: Pki): string[] {
  const files = [`cert-file=${pki.path("member.pem")}`, `key-file=${pki.path("member.key")}`];
  const ca = `trusted-ca-file=${pki.path("ca.pem")}`;
  const flags = {
    none: [],
    certificate: files,
    "ca-file": [...files, ca],
    "cert-auth": [...files, ca, "client-cert-auth"],
    "cert-auth-without-ca": [...files, "client-cert-auth"],
    auto: ["auto-tls"],
    "auto-with-cert-auth": ["auto-tls", ca, "client-cert-auth"],
  };
  return flags[mode].map((flag) => prefix + flag);
}

/** The options of a member, without those of its client ports. */
export function peerOptions(setup: Setup, pki: Pki) {
  return {
    peerScheme: setup.peerTls === "none" ? "http" : "https",
    environment: {
      SSL_CERT_FILE: pki.path(setup.systemTrustsCa ? "ca.pem" : "unrelated.pem"),
      SSL_CERT_DIR: pki.path("none"),
    },
    flags: [
      ...tlsFlags("--peer-", setup.peerTls, pki),
      ...when(setup.peerCrl !== "none", `--peer-crl-file=${pki.path(`${setup.peerCrl}.crl`)}`),
      ...when(setup.allowedPeerName !== "", `--peer-cert-allowed-cn=${setup.allowedPeerName}`),
      ...when(setup.tlsMaxVersion !== "", `--tls-max-version=${setup.tlsMaxVersion}`),
      "--unsafe-no-fsync",
    ],
  } satisfies MemberOptions;
}

export function clientFlags(setup: Setup, pki: Pki): string[] {
  return [
    ...tlsFlags("--", setup.clientTls, pki),
    ...when(setup.clientCrl, `--client-crl-file=${pki.path("others.crl")}`),
    // With an allow list, etcd's gateway refuses its own connection to the gRPC port, so there is nothing to compare with.
    ...when(setup.allowedHostname, "--client-cert-allowed-hostname=localhost", "--enable-grpc-gateway=false"),
    ...when(setup.streamsMax > 0, `--max-concurrent-streams=${setup.streamsMax}`),
    ...when(setup.serverPings === "often", "--grpc-keepalive-interval=1s", "--grpc-keepalive-timeout=3s"),
    ...when(setup.serverPings === "no-timeout", "--grpc-keepalive-interval=1s", "--grpc-keepalive-timeout=0"),
    `--grpc-keepalive-min-time=${setup.pingMinTime}`,
    `--max-request-bytes=${setup.requestBytesMax}`,
    setup.tokens === "simple"
      ? `--auth-token-ttl=${tokenSeconds}`
      : `--auth-token=jwt,priv-key=${pki.path("jwt.key")},sign-method=HS256,ttl=${tokenSeconds}s`,
    "--bcrypt-cost=4",
  ];
}
