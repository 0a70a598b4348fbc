import { findIncompatibilities } from "@quorate/common/internal";
import type { Finding } from "./finding.js";
import { nameOf, type ClusterSurvey } from "./survey.js";

const ports = [
  { urls: "peerURLs", certFlag: "--peer-cert-file", caFlag: "--peer-trusted-ca-file" },
  { urls: "clientURLs", certFlag: "--cert-file", caFlag: "--trusted-ca-file" },
] as const;

/**
 * Checks the certificates of an etcd cluster's members for properties that Quorate rejects. `survey` is the result of
 * contacting each member. A cluster without TLS has no findings.
 */
export async function certificateFindings(survey: ClusterSurvey): Promise<Finding[]> {
  const targets = [...survey.reached, ...survey.unreached].flatMap((one) =>
    ports.flatMap(({ urls, certFlag, caFlag }) =>
      one.member[urls]
        .filter((url) => /^(?:https|unixs):/i.test(url))
        .map((url) => ({ url, files: `${certFlag} of ${nameOf(one)}, or its CA in ${caFlag}` })),
    ),
  );
  const findings = (await Promise.all(targets.map((target) => findingsAt(survey, target)))).flat();
  if (findings.length > 0 || targets.length === 0) return findings;
  return [
    { check: "certificates", result: "ok", message: "Quorate supports the certificates that the members present" },
  ];
}

async function findingsAt(survey: ClusterSurvey, { url, files }: { url: string; files: string }): Promise<Finding[]> {
  const check = "certificates";
  const presented = await survey.certificatesAt(url).catch((error: Error) => error);
  if (presented instanceof Error) {
    const message = `cannot read the certificate at ${url} (${presented.message.trim()}); the member checks ${files} before it converts its data`;
    return [{ check, result: "warning", message }];
  }
  return (await findIncompatibilities(presented, "server")).map(({ reason, isCertain }) => ({
    check,
    result: isCertain ? "unsafe" : "warning",
    message: `${url} (${files}): ${reason}`,
  }));
}
