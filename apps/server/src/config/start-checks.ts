import { createSecureContext } from "node:tls";
import { readTlsFiles } from "@quorate/common";
import { messageOf, parseGoDuration } from "@quorate/common/internal";
import { isSecure, type MemberUrl } from "@quorate/datadir/internal";
import type { ReadFile } from "./config-file.js";
import type { LogLine } from "./log-line.js";
import type { Settings } from "./settings.js";
import { loadRevocations, loadTlsFiles, type TlsPaths } from "./tls-paths.js";
import { openSslSuite } from "./tls-settings.js";
import { findKeyProblem, parseTokenConfig, type TokenProblem, unknownJwtOptions } from "./token-config.js";

/** The lines that a check logs, and the error with which it stops the start, if any. */
type StartCheck = Readonly<{ lines: readonly LogLine[]; error: string | undefined }>;

/** The fields of a log line about a wrong setting. `advice` names the setting where etcd's `error` does not. */
export type SettingError = Readonly<{ error: string; advice?: string }>;

const passed: StartCheck = { lines: [], error: undefined };
const samplingRateMax = 1_000_000;
const authOptionsError = "auth: invalid auth options";

type Check = (settings: Settings, readFile: ReadFile) => StartCheck;

/**
 * Runs the checks that etcd makes at its start, after it has validated the settings.
 * @returns the errors of all failed checks, and the log lines up to the first failure, where etcd stops.
 */
export function checkStart(
  settings: Settings,
  readFile: ReadFile,
): Readonly<{ lines: readonly LogLine[]; errors: readonly SettingError[] }> {
  const lines: LogLine[] = [];
  const errors: SettingError[] = [];
  for (const [check, advice] of checks) {
    const found = check(settings, readFile);
    if (errors.length === 0) lines.push(...found.lines);
    if (found.error !== undefined) errors.push({ error: found.error, ...(advice && { advice }) });
  }
  return { lines, errors };
}

const checks: readonly (readonly [check: Check, advice?: string])[] = [
  [checkSuites, "Set --cipher-suites to names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256."],
  [warnOfPeerFiles],
  [checkClientListeners],
  [
    checkRetention,
    "Set --auto-compaction-retention to a duration in h, m or s, such as 168h for seven days, or with --auto-compaction-mode=revision to a number of revisions.",
  ],
  [checkSamplingRate, `Set --distributed-tracing-sampling-rate to a number from 0 to ${samplingRateMax}.`],
  [warnOfLargeRequests],
  [
    checkPeerFiles,
    "Correct the TLS settings for peers (--peer-cert-file, --peer-key-file and the like), or their files.",
  ],
  [checkClientFiles, "Correct the TLS settings for clients (--cert-file, --key-file and the like), or their files."],
  [
    checkAuthToken,
    "Set --auth-token to simple, or to jwt,sign-method=METHOD,priv-key=FILE with a key for that method.",
  ],
  [checkBcryptCost],
  [checkMetricsListeners],
];

function checkRetention(settings: Settings): StartCheck {
  const parsed = parseRetention(settings["auto-compaction-mode"], settings["auto-compaction-retention"]);
  return typeof parsed === "number" ? passed : failed(parsed.reason);
}

function checkSamplingRate(settings: Settings): StartCheck {
  const problem = settings["enable-distributed-tracing"] ? findSamplingRateProblem(settings) : undefined;
  return problem === undefined ? passed : failed(problem);
}

export function findSamplingRateProblem({ "distributed-tracing-sampling-rate": rate }: Settings): string | undefined {
  if (rate < 0) return "tracing sampling rate must be positive";
  return rate > samplingRateMax ? `tracing sampling rate must be less than ${samplingRateMax}` : undefined;
}

function checkMetricsListeners(settings: Settings): StartCheck {
  const isRefused = settings["listen-metrics-urls"].some((url) => url.scheme === "https") && !hasClientFiles(settings);
  return isRefused
    ? failed("client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url")
    : passed;
}

function failed(error: string, lines: readonly LogLine[] = []): StartCheck {
  return { lines, error };
}

function warn(message: string, fields?: LogLine["fields"]): LogLine {
  return fields === undefined ? { level: "warn", message } : { level: "warn", message, fields };
}

function withWarning(check: StartCheck, applies: boolean, message: string): StartCheck {
  return applies ? { ...check, lines: [...check.lines, warn(message)] } : check;
}

function checkSuites(settings: Settings): StartCheck {
  const unknown = settings["cipher-suites"].find((suite) => suite !== "" && openSslSuite(suite) === undefined);
  return unknown === undefined ? passed : failed(`unexpected TLS cipher suite ${JSON.stringify(unknown)}`);
}

function warnOfPeerFiles(settings: Settings): StartCheck {
  const areGiven = isGiven(settings["peer-cert-file"], settings["peer-key-file"]);
  if (!areGiven && !settings["peer-auto-tls"]) return passed;
  const ignored = areGiven && settings["peer-auto-tls"] ? [warn("ignoring peer auto TLS since certs given")] : [];
  const plain = settings["listen-peer-urls"].filter((url) => url.scheme === "http");
  const message = "scheme is HTTP while key and cert files are present; ignoring key and cert files";
  return { lines: [...ignored, ...plain.map((url) => warn(message, { "peer-url": url.text }))], error: undefined };
}

function isGiven(certFile: string, keyFile: string): boolean {
  return certFile !== "" || keyFile !== "";
}

/** Whether the client listeners have a certificate, either configured or generated. */
function hasClientFiles(settings: Settings): boolean {
  return isGiven(settings["cert-file"], settings["key-file"]) || settings["auto-tls"];
}

function checkClientListeners(settings: Settings): StartCheck {
  const lines: LogLine[] = [];
  const clients = settings["listen-client-urls"];
  const webOnly = settings["listen-client-http-urls"];
  for (const url of [...clients, ...webOnly]) {
    if (isSecure(url)) {
      if (hasClientFiles(settings)) continue;
      return failed(
        `TLS key/cert (--cert-file, --key-file) must be provided for client url ${url.text} with HTTPS scheme`,
        lines,
      );
    }
    const fields = { "client-url": url.text };
    if (hasClientFiles(settings)) {
      lines.push(
        warn("scheme is http or unix while key and cert files are present; ignoring key and cert files", fields),
      );
    }
    if (settings["client-cert-auth"]) {
      const message =
        "scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL";
      lines.push(warn(message, fields));
    }
  }
  const shared = webOnly.find((url) => clients.some((other) => addressOf(other) === addressOf(url)));
  if (shared !== undefined) {
    return failed(
      `cannot bind both --listen-client-urls and --listen-client-http-urls on the same url ${shared.text}`,
      lines,
    );
  }
  return { lines, error: undefined };
}

function addressOf(url: MemberUrl): string {
  return `${url.scheme.startsWith("unix") ? "unix" : "tcp"} ${url.host}:${url.port}${url.path}`;
}

/** Parses the auto-compaction retention: milliseconds in periodic mode, and otherwise revisions. 0 keeps everything. */
export function parseRetention(mode: string, text: string): number | { reason: string } {
  const retention = text === "" ? "0" : text;
  if (/^\+?\d+$/.test(retention)) return Number(retention) * (mode === "revision" ? 1 : 3_600_000);
  const parsed = parseGoDuration(retention);
  if (parsed.kind === "invalid") return { reason: `error parsing CompactionRetention: ${parsed.reason}` };
  return mode === "revision" ? parsed.value * 1e6 : parsed.value;
}

function warnOfLargeRequests(settings: Settings): StartCheck {
  const recommended = 10 * 1024 * 1024;
  const bytes = settings["max-request-bytes"];
  if (bytes <= recommended) return passed;
  const fields = { "max-request-bytes": bytes, "recommended-request-bytes": recommended };
  return { lines: [warn("exceeded recommended request limit", fields)], error: undefined };
}

/** Peer certificates are read even when no peer URL needs them; those of clients are not. */
function checkPeerFiles(settings: Settings, readFile: ReadFile): StartCheck {
  const certFile = settings["peer-cert-file"];
  const keyFile = settings["peer-key-file"];
  const names = [settings["peer-cert-allowed-cn"], settings["peer-cert-allowed-hostname"]].map(quoteAll);
  const error =
    whyUnusable(
      {
        certFile,
        keyFile,
        trustedCaFile: settings["peer-trusted-ca-file"],
        clientCertFile: settings["peer-client-cert-file"],
        clientKeyFile: settings["peer-client-key-file"],
        revocationFile: isGiven(certFile, keyFile) || settings["peer-auto-tls"] ? settings["peer-crl-file"] : "",
      },
      readFile,
    ) ??
    (keyFile !== "" && names.every((list) => list !== "[]")
      ? `AllowedCNs and AllowedHostnames are mutually exclusive (cns=${names[0]}, hostnames=${names[1]})`
      : undefined);
  if (error !== undefined) return failed(error, [{ level: "error", message: "bootstrap failed", fields: { error } }]);
  if (keyFile !== "") return passed;
  if (settings["peer-auto-tls"]) {
    const verifiesPeers = settings["peer-client-cert-auth"] || settings["peer-trusted-ca-file"] !== "";
    return withWarning(
      checkValidity(settings),
      verifiesPeers,
      "peers with generated certificates will be rejected: --peer-auto-tls does not turn off --peer-client-cert-auth and --peer-trusted-ca-file, as it does in etcd",
    );
  }
  const secure = settings["listen-peer-urls"].find(isSecure);
  if (secure === undefined) return passed;
  const address = `${secure.scheme}://${secure.host}:${secure.port}`;
  return failed(`cannot listen on TLS for ${address}: KeyFile and CertFile are not presented`);
}

function checkValidity(settings: Settings): StartCheck {
  if (settings["self-signed-cert-validity"] > 0) return passed;
  return failed("selfSignedCertValidity is invalid,it should be greater than 0");
}

/** The certificate for client listeners is read only if some URL needs it. */
function checkClientFiles(settings: Settings, readFile: ReadFile): StartCheck {
  const certFile = settings["cert-file"];
  const keyFile = settings["key-file"];
  const areGiven = isGiven(certFile, keyFile);
  if (settings["auto-tls"] && !areGiven) {
    const verifiesClients = settings["client-cert-auth"] || settings["trusted-ca-file"] !== "";
    return withWarning(
      checkValidity(settings),
      verifiesClients,
      "clients need no certificate: --auto-tls turns off --client-cert-auth and --trusted-ca-file",
    );
  }
  const lines = settings["auto-tls"] ? [warn("ignoring client auto TLS since certs given")] : [];
  const urls = [
    ...settings["listen-client-urls"],
    ...settings["listen-client-http-urls"],
    ...settings["listen-metrics-urls"],
  ];
  if (!areGiven || !urls.some(isSecure)) return { lines, error: undefined };
  const paths = {
    certFile,
    keyFile,
    trustedCaFile: settings["trusted-ca-file"],
    clientCertFile: settings["client-cert-file"],
    clientKeyFile: settings["client-key-file"],
    revocationFile: settings["client-crl-file"],
  };
  return { lines, error: whyUnusable(paths, readFile) };
}

type AllPaths = Required<TlsPaths> & Readonly<Record<"clientCertFile" | "clientKeyFile" | "revocationFile", string>>;

/** Why these TLS files cannot be used, or undefined. Empty paths are skipped. */
function whyUnusable(paths: AllPaths, readFile: ReadFile): string | undefined {
  const { certFile, keyFile, trustedCaFile, clientCertFile, clientKeyFile, revocationFile } = paths;
  if ((certFile === "") !== (keyFile === "")) {
    return `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`;
  }
  if ((clientCertFile === "") !== (clientKeyFile === "")) {
    const files = `key: ${clientKeyFile}, cert: ${clientCertFile}`;
    return `ClientKeyFile and ClientCertFile must both be present or both absent: ${files}]`;
  }
  try {
    // Skip the context if there are no files: it would be just as slow to create, and prove nothing.
    if (certFile + trustedCaFile !== "") createSecureContext(readTlsFiles(loadTlsFiles(paths, readFile)));
    if (clientCertFile !== "") {
      const ownFiles = { certFile: clientCertFile, keyFile: clientKeyFile };
      createSecureContext(readTlsFiles(loadTlsFiles(ownFiles, readFile)));
    }
    if (revocationFile !== "") loadRevocations(revocationFile, readFile);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** A list of texts as Go's `%q` writes it. */
function quoteAll(texts: readonly string[]): string {
  return `[${texts.map((text) => JSON.stringify(text)).join(" ")}]`;
}

function checkAuthToken(settings: Settings, readFile: ReadFile): StartCheck {
  const text = settings["auth-token"];
  // The parsed `--auth-token`, or its problem.
  const plan = parseTokenConfig(text, settings["auth-token-ttl"]);
  const provider = warn("failed to create token provider", { error: authOptionsError });
  if ("problem" in plan) return failed(authOptionsError, [lineOf(plan.problem), provider]);
  const unknown = unknownJwtOptions(text);
  const lines = unknown.length === 0 ? [] : [warn("unknown JWT options", { keys: unknown })];
  const reason = findKeyProblem(plan, readFile);
  if (reason === undefined) return { lines, error: undefined };
  return failed(authOptionsError, [...lines, lineOf({ kind: "jwt", reason }), provider]);
}

function lineOf(problem: TokenProblem): LogLine {
  switch (problem.kind) {
    case "unknown-type":
      return warn("unknown token type", { type: problem.type, error: authOptionsError });
    case "invalid-option":
      return { level: "error", message: "invalid token option", fields: { option: problem.option } };
    case "jwt":
      return { level: "error", message: "problem loading JWT options", fields: { error: problem.reason } };
  }
}

function checkBcryptCost(settings: Settings): StartCheck {
  const cost = settings["bcrypt-cost"];
  if (cost >= bcryptCosts.min && cost <= bcryptCosts.max) return passed;
  const fields = {
    "min-cost": bcryptCosts.min,
    "max-cost": bcryptCosts.max,
    "default-cost": bcryptCosts.defaultCost,
    "given-cost": cost,
  };
  return { lines: [warn("use default bcrypt cost instead of the invalid given cost", fields)], error: undefined };
}

/** Allowed range of `--bcrypt-cost`, and the default used outside it. */
export const bcryptCosts = { min: 4, max: 31, defaultCost: 10 };
