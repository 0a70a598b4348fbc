import type { Finding } from "./finding.js";
import { nameOf, type ReachedMember, type ClusterSurvey } from "./survey.js";

/** Go's HTTP server gives a distinctive error for a request without a Host header. No proxy forwards such a request. */
const withoutHost = "GET /version HTTP/1.1\r\n\r\n";
const http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
const settingsFrame = "\x04";
/** Matches a flag that makes etcd verify its peers' certificates, unless its value is false or empty. */
const verifyingFlag = /^--?(peer-(?:client-cert-auth|trusted-ca-file))(?:$|=(?!(?:false|f|0|)$))/i;

const finding = (result: Finding["result"], message: string): Finding => ({ check: "peers", result, message });

/** Checks that Quorate members with etcd's settings could reach each other. `survey` has the contacted members. */
export async function peerFindings(survey: ClusterSurvey): Promise<Finding[]> {
  if (survey.reached.length + survey.unreached.length < 2) return [];
  const checks = survey.reached.flatMap((one) => [
    ...one.member.peerURLs.map((url) => proxyFinding(survey, one, url)),
    generatedCertificateFinding(survey, one),
  ]);
  const findings = (await Promise.all(checks)).filter((one) => one !== undefined);
  return findings.length > 0 ? findings : [finding("ok", "No HTTP proxy was found in front of the members.")];
}

async function proxyFinding(survey: ClusterSurvey, one: ReachedMember, url: string): Promise<Finding | undefined> {
  const [http1, http2] = await Promise.all([
    survey.exchange(url, "http/1.1", withoutHost),
    survey.exchange(url, "h2", http2Preface),
  ]);
  const subjectText = `The peer URL ${url} of ${nameOf(one)}`;
  const hasHttp2 = http2[3] === settingsFrame;
  if (one.runs === "quorate" && hasHttp2) return undefined;
  if (!http1.startsWith("HTTP/")) {
    return finding(
      "note",
      `${subjectText} does not respond to this client. The member tests it before it converts its data.`,
    );
  }
  // Depending on its release, etcd accepts the preface, closes the connection, or responds with 400.
  const isEtcd = http1.includes("missing required Host header") && !/^HTTP\/1\.\d (?!400)/.test(http2);
  if (one.runs === "etcd" && isEtcd) return undefined;
  return finding(
    hasHttp2 ? "warning" : "unsafe",
    `${subjectText} leads through an HTTP proxy, and Quorate members need HTTP/2 streams from end to end. Make the proxy forward TCP, or use direct peer URLs.`,
  );
}

/** Reports an etcd member whose peer certificate comes from --peer-auto-tls. */
async function generatedCertificateFinding(survey: ClusterSurvey, one: ReachedMember): Promise<Finding | undefined> {
  const { peerURLs } = one.member;
  const [url] = peerURLs;
  if (one.runs !== "etcd" || url === undefined || !peerURLs.every((each) => /^(?:https|unixs):/i.test(each)))
    return undefined;
  // `certificateFindings` reports a failed handshake.
  const [certificate] = await survey.certificatesAt(url).catch(() => []);
  if (certificate?.subject !== "O=etcd" || certificate.issuer !== "O=etcd") return undefined;
  // Go's /debug/vars page shows the member's command line.
  const line = /^"cmdline": (.*)$/m.exec((await survey.fetchText(one, "/debug/vars")) ?? "")?.[1] ?? "";
  const words = [...line.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, word = ""]) => word);
  const flags = words.flatMap((word) => verifyingFlag.exec(word)?.[1] ?? []).map((name) => `--${name}`);
  const uses = `${nameOf(one)} uses --peer-auto-tls`;
  if (flags.length > 0) {
    return finding(
      "unsafe",
      `${uses}, so etcd ignores ${flags.join(" and ")}. Quorate refuses that combination. Keep only --peer-auto-tls, or issue peer certificates.`,
    );
  }
  return finding(
    words.some((word) => word.includes("-peer-auto-tls")) ? "note" : "warning",
    `${uses}. Quorate refuses to start if its environment or configuration file also sets --peer-client-cert-auth or --peer-trusted-ca-file.`,
  );
}
