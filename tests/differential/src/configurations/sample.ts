import { DataGenerator } from "@quorate/tests-data";

const tlsModes = [
  "none",
  "certificate",
  "ca-file",
  "cert-auth",
  "cert-auth-without-ca",
  "auto",
  "auto-with-cert-auth",
] as const;

/** What the servers are started with. A value that is listed twice is drawn twice as often. */
const setupValues = {
  clientTls: [...tlsModes, "cert-auth"],
  peerTls: [...tlsModes, "cert-auth"],
  intermediateIn: ["ca-file", "cert-file"],
  systemTrustsCa: [false, true],
  clientCrl: [false, true],
  peerCrl: ["none", "others", "others", "none", "others", "none", "others", "members"],
  allowedHostname: [false, false, false, false, false, false, false, true],
  allowedPeerName: ["", "", "", "", "", "member", "member", "other"],
  httpPort: ["shared", "shared", "separate", "separate-plain"],
  tlsMaxVersion: ["", "", "TLS1.2"],
  tokens: ["simple", "jwt"],
  requestBytesMax: [1_572_864, 65_536, 65_536, 200_000],
  streamsMax: [0, 50],
  pingMinTime: ["5s", "5s", "1ms", "0"],
  serverPings: ["default", "often", "often", "no-timeout"],
} as const;

export const certificates = ["none", "user", "stranger", "nameless", "revoked", "untrusted", "elsewhere"] as const;

const callerValues = {
  certificate: [...certificates, "user", "user", "stranger", "nameless", "nameless"],
  credential: ["none", "none", "password", "password", "wrong-password", "token", "expired-token"],
  authentication: ["off", "on", "on", "enabling", "disabling"],
  protocol: ["grpc", "grpc", "http1", "http2", "websocket", "etcdctl"],
} as const;

type Values = Readonly<Record<string, readonly unknown[]>>;
type Drawn<From extends Values> = { readonly [Name in keyof From]: From[Name][number] };
export type Setup = Drawn<typeof setupValues>;
export type Caller = Drawn<typeof callerValues>;
export type Sample = Readonly<{ setup: Setup; callers: readonly Caller[] }>;

/** Each dimension is dealt from a shuffled deck, so that a few consecutive draws have all of its values. */
function draw<From extends Values>(values: From, seed: string, index: number): Drawn<From> {
  const entries = Object.entries(values).map(([name, deck]) => {
    const random = new DataGenerator(`${seed} ${name} ${Math.floor(index / deck.length)}`);
    const shuffled = deck.map((value) => ({ value, rank: random.uint32() })).sort((a, b) => a.rank - b.rank);
    return [name, shuffled[index % deck.length]?.value];
  });
  return Object.fromEntries(entries);
}

function isPossible({ certificate, credential, authentication, protocol }: Caller, { clientTls }: Setup): boolean {
  if (clientTls === "none" && certificate !== "none") return false;
  if (protocol === "etcdctl") return authentication === "on" || authentication === "off";
  // No token is issued before authentication is enabled.
  return authentication !== "enabling" || !credential.endsWith("token");
}

/** The size of the run in CI. */
export const defaults = { setups: 8, callers: 12 };
/** A setup without TLS has only 82 distinct callers. */
export const callersMax = 50;

/** A setup and distinct callers for it. They depend only on the arguments. */
export function sample(seed: number, index: number, callerCount: number): Sample {
  const drawn = draw(setupValues, String(seed), index);
  // Without any trusted CA, no client could create the users.
  const setup = { ...drawn, systemTrustsCa: drawn.systemTrustsCa || drawn.clientTls === "cert-auth-without-ca" };
  const callers = new Map<string, Caller>();
  for (let attempt = 0; callers.size < Math.min(callerCount, callersMax); attempt++) {
    const caller = draw(callerValues, `${seed} ${index}`, attempt);
    if (isPossible(caller, setup)) callers.set(describe(caller), caller);
  }
  return { setup, callers: [...callers.values()] };
}

export function describe(drawn: Setup | Caller): string {
  return Object.entries(drawn)
    .map(([name, value]) => `${name}=${value}`)
    .join(" ");
}

/** The values that none of the samples has. */
export function missingValues(samples: readonly Sample[]): string[] {
  const seen = new Set(
    samples.flatMap(({ setup, callers }) => [setup, ...callers].flatMap((one) => describe(one).split(" "))),
  );
  return Object.entries({ ...setupValues, ...callerValues })
    .flatMap(([name, deck]) => deck.map((value) => `${name}=${value}`))
    .filter((value) => !seen.has(value));
}
