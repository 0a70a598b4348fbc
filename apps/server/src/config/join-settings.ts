import { isSecure } from "@quorate/datadir/internal";
import type { Settings } from "./settings.js";

/** How a member without data reaches the cluster that it joins. The files are read only while it joins. */
export type JoinSettings = Readonly<{
  /** Client URLs of the other members. This member's own are left out, so there may be none. */
  endpoints: readonly Readonly<{ url: string; isSecure: boolean }>[];
  tls: Readonly<{
    ca?: { readonly file: string };
    cert?: { readonly file: string };
    key?: { readonly file: string };
    insecureSkipVerify: boolean;
  }>;
  login: Readonly<{ user: string; passwordFile: string }> | undefined;
}>;

export function joinSettings(settings: Settings): JoinSettings | undefined {
  if (settings.join.length === 0) return undefined;
  const own = settings["advertise-client-urls"].map(({ text }) => text);
  const ca = settings["join-cacert"] || settings["trusted-ca-file"];
  const cert = settings["join-cert"] || settings["cert-file"];
  const key = settings["join-key"] || settings["key-file"];
  const user = settings["join-user"];
  return {
    endpoints: settings.join
      .filter(({ text }) => !own.includes(text))
      .map((url) => ({ url: url.text, isSecure: isSecure(url) })),
    tls: {
      ...(ca === "" ? {} : { ca: { file: ca } }),
      ...(cert === "" ? {} : { cert: { file: cert }, key: { file: key } }),
      insecureSkipVerify: settings["join-insecure-skip-tls-verify"],
    },
    login: user === "" ? undefined : { user, passwordFile: settings["join-password-file"] },
  };
}

export function findJoinProblem(settings: Settings): string | undefined {
  const pairs = [
    ["join-user", "join-password-file"],
    ["join-cert", "join-key"],
  ] as const;
  const broken = pairs.find(([one, other]) => (settings[one] === "") !== (settings[other] === ""));
  return broken && `--${broken[0]} and --${broken[1]} must be set together`;
}
