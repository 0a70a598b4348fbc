import { finding } from "@quorate/core/condition";
import { type CertificateExpiry, clientSource, warningTimeMs } from "@quorate/core/contract";
import { Finding_Severity as Severity } from "@quorate/proto";
import { ExpiringCertificate, type Finding, type MemberCondition } from "@quorate/proto/internal";

/** A member reports at most this many of its own certificates, and as many of its clients'. The metrics have all. */
const reportedMax = 16;
/**
 * A loaded certificate is critical in this final share of the time from warning to expiry, as in the shipped alerts.
 */
const criticalShare = 1 / 5;

/** The certificates that are overdue for renewal, for the status report (condition) that a member gives a diagnosis. */
export function selectExpiring(certificates: readonly CertificateExpiry[], nowMs: number): ExpiringCertificate[] {
  const due = certificates.filter((one) => nowMs >= warningTimeMs(one)).sort((a, b) => a.notAfterMs - b.notAfterMs);
  const loaded = due.filter(({ source }) => source !== clientSource).slice(0, reportedMax);
  const ofClients = due.filter(({ source }) => source === clientSource).slice(0, reportedMax);
  const microseconds = (ms: number): bigint => BigInt(Math.round(ms)) * 1000n;
  return [...loaded, ...ofClients].map((one) => {
    const { source, file, subject, serial, notAfterMs } = one;
    const times = { expiryTimeUs: microseconds(notAfterMs), warningTimeUs: microseconds(warningTimeMs(one)) };
    return ExpiringCertificate.create({ source, file, subject, serial, ...times });
  });
}

/** A certificate together with one member that has reported it. */
type Use = Readonly<{ member: MemberCondition; certificate: ExpiringCertificate }>;

/** One finding for each certificate, however many members and flags refer to it. */
export function findExpiringCertificates(members: readonly MemberCondition[], nowMs: number): Finding[] {
  const uses = members.flatMap((member) => member.expiringCertificates.map((certificate) => ({ member, certificate })));
  const groups = Map.groupBy(uses, ({ certificate: { source, subject, serial, expiryTimeUs } }) =>
    [source === clientSource, subject, serial, expiryTimeUs].join("\n"),
  );
  return [...groups.values()].map((group) => describe(group, nowMs));
}

function describe(uses: readonly Use[], nowMs: number): Finding {
  const { source, subject, serial, expiryTimeUs, warningTimeUs } = (uses[0] as Use).certificate;
  const distinct = <Value>(read: (use: Use) => Value): Value[] => [...new Set(uses.map(read))];
  const names = distinct(({ member }) => member.memberName);
  const members = `${names.length === 1 ? "member" : "members"} ${names.join(", ")}`;
  const files = distinct(({ certificate }) => certificate.file).join(", ");
  const expiryMs = Number(expiryTimeUs / 1000n);
  const expiry = new Date(expiryMs).toISOString().replace(".000", "");
  const leftMs = expiryMs - nowMs;
  const when = leftMs < 0 ? `expired ${timeSpan(-leftMs)} ago` : `expires in ${timeSpan(leftMs)}`;
  const common = {
    kind: leftMs < 0 ? "certificate-expired" : "certificate-expiring",
    about: distinct(({ member }) => member.memberId),
  } as const;
  const facts = { subject, serial, expiry, source: distinct(({ certificate }) => certificate.source).join(), files };
  if (source === clientSource) {
    const sentence = `A client of ${members} uses the certificate "${subject}", which ${when} (${expiry}).`;
    const advice = "Renew it, and make the client connect again. With an expired one it cannot open a connection.";
    return finding({ ...common, severity: Severity.WARNING, sentence, advice }, facts);
  }
  const isCritical = leftMs < criticalShare * Number((expiryTimeUs - warningTimeUs) / 1000n);
  const sentence = `The certificate "${subject}" in ${files} of ${members} ${when} (${expiry}).`;
  const advice = adviceFor(source, files);
  return finding({ ...common, severity: isCritical ? Severity.CRITICAL : Severity.WARNING, sentence, advice }, facts);
}

function adviceFor(source: string, files: string): string {
  if (/(ca-file|cacert)$/.test(source)) {
    return "Rotate this authority, or remove it from the file if nothing depends on it. Members need no restart.";
  }
  if (/fixtures\/(client|peer)\/cert\.pem$/.test(files)) {
    return "The member has generated it. Delete the file and restart the member to get a new one.";
  }
  return "Renew it and replace the file, which needs no restart. New connections fail with an expired certificate.";
}

const units = [
  ["days", 86_400_000],
  ["hours", 3_600_000],
  ["minutes", 60_000],
] as const;

function timeSpan(ms: number): string {
  const [unit, unitMs] = units.find(([, length]) => ms >= 2 * length) ?? ["s", 1000];
  return `${Math.floor(ms / unitMs)} ${unit}`;
}
