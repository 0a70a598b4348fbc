import type { Setup } from "./sample.js";

export type Difference = Readonly<{ name: string; etcd: string; quorate: string }>;

type Rule = Readonly<{
  /** Words from the entry in tests/compat/differences.md that gives the reason. */
  listedAs: string;
  name: RegExp;
  etcd: RegExp;
  quorate: RegExp;
  when?: (setup: Setup) => boolean;
}>;

const namesUsers = ({ clientTls }: Setup): boolean => clientTls.startsWith("cert-auth");
/** No login succeeds before authentication is enabled. */
const withoutToken = "credential=((none|wrong-password) authentication=(on|disabling)|\\S+ authentication=enabling)";
/** A refusal of an anonymous caller, or the stream that it has ended. */
const anonymous = /user name is empty|^end: close frame$/;
/** What a user without permissions gets. */
const unprivileged = /permission denied|user name not found|"TTL"|^\{"header"\} |^exit 0/;

/** The deliberate differences. A rule names the outcomes of both servers, so that it excuses no third one. */
export const rules: readonly Rule[] = [
  {
    listedAs: "metrics port admits the same certificates",
    when: ({ allowedHostname }) => !allowedHostname,
    name: /^metrics port: certificate elsewhere$/,
    etcd: /^end: closed$/,
    quorate: /^end: HTTP 200$/,
  },
  {
    listedAs: "cancels the watches of unauthenticated clients",
    name: /authentication=enabling .*: open watch$/,
    etcd: /"events"/,
    quorate: /"canceled":true.*(user name is empty|permission denied)/,
  },
  {
    listedAs: "certificate without a common name is anonymous",
    when: namesUsers,
    name: new RegExp(`^certificate=nameless ${withoutToken} protocol=(grpc|etcdctl)`),
    etcd: unprivileged,
    quorate: anonymous,
  },
  {
    listedAs: "never acts under the name in the member's certificate",
    when: namesUsers,
    name: new RegExp(`${withoutToken} protocol=websocket`),
    etcd: unprivileged,
    quorate: anonymous,
  },
  {
    listedAs: "`--peer-auto-tls` does not turn off",
    when: ({ peerTls }) => peerTls === "auto-with-cert-auth",
    name: /^(cluster|peer port: certificate)/,
    etcd: /^(forms|end: HTTP 200)/,
    quorate: /^(the settings are refused|end: closed)$/,
  },
  {
    listedAs: "`--grpc-keepalive-min-time=0`",
    when: ({ pingMinTime }) => pingMinTime === "0",
    name: /pings with a stream$/,
    etcd: /too_many_pings/,
    quorate: /^ack(, ack)+$/,
  },
  {
    listedAs: "folded header",
    name: /^(folded header|length beside chunks)$/,
    etcd: /^end: HTTP (200|404)$/,
    quorate: /^end: HTTP (400|501)$/,
  },
  { listedAs: "ends with a close frame", name: /websocket/, etcd: /^end: closed$/, quorate: /^end: close frame$/ },
  {
    listedAs: "GOAWAY twice",
    name: /^shutdown: idle connection$/,
    etcd: /^(GOAWAY 0( graceful_stop)? \| )?end: closed$/,
    quorate: /^(GOAWAY 0 graceful_stop \| ){2}end: closed$/,
  },
  {
    listedAs: "`etcdserver: server stopped`",
    name: /^shutdown: watch over/,
    etcd: /^(\{"error":\{"code":(1|13|14),.* \| )?end: (closed|HTTP 200)$/,
    quorate: /^(end: gRPC 14 |\{"error":\{"code":14,"message":")etcdserver: server stopped/,
  },
];

export function ruleFor({ name, etcd, quorate }: Difference, setup: Setup): Rule | undefined {
  return rules.find(
    (rule) =>
      rule.name.test(name) && rule.etcd.test(etcd) && rule.quorate.test(quorate) && (rule.when?.(setup) ?? true),
  );
}
