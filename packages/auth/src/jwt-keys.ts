import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { normalizedPem } from "@quorate/common/internal";
import { AuthError } from "./auth-error.js";

/** Algorithms for signed tokens, by their names in RFC 7518 and RFC 8037. */
export const jwtMethods = [
  ...(["HS256", "HS384", "HS512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512"] as const),
  ...(["ES256", "ES384", "ES512", "EdDSA"] as const),
] as const;

export type JwtMethod = (typeof jwtMethods)[number];

/** The contents of the key files, in PEM format. For the HMAC methods, `privateKey` is the raw secret. */
export type JwtKeyFiles = Readonly<{ publicKey?: Uint8Array | undefined; privateKey?: Uint8Array | undefined }>;

/** The parsed keys. `signing` is undefined if only a public key was given. */
export type JwtKeys = Readonly<{ signing: Buffer | undefined; verifying: Buffer }>;

const keyTypes: Readonly<Record<string, readonly string[]>> = {
  RS: ["rsa"],
  PS: ["rsa", "rsa-pss"],
  ES: ["ec"],
  Ed: ["ed25519"],
};
const curves: Readonly<Partial<Record<JwtMethod, string>>> = {
  ES256: "prime256v1",
  ES384: "secp384r1",
  ES512: "secp521r1",
};

/**
 * Reads the keys for a method. With a public key alone, tokens can be verified and not signed.
 * @throws AuthError "auth/invalid-key" if a key is missing, unreadable or of the wrong type, or the two are not a pair.
 */
export function readJwtKeys(method: JwtMethod, files: JwtKeyFiles): JwtKeys {
  if (method.startsWith("HS")) return readSecret(files.privateKey);
  const privateKey = readKey(files.privateKey, "private", createPrivateKey);
  const publicKey = readKey(files.publicKey, "public", createPublicKey);
  const derived = privateKey === undefined ? publicKey : createPublicKey(privateKey);
  if (derived === undefined) throw invalid("neither a private nor a public key is given");
  if (publicKey !== undefined && !publicKey.equals(derived))
    throw invalid("the private and the public key are no pair");
  checkKind(method, derived);
  return {
    signing: privateKey === undefined ? undefined : toPem(privateKey.export({ type: "pkcs8", format: "pem" })),
    verifying: toPem(derived.export({ type: "spki", format: "pem" })),
  };
}

function readSecret(secret: Uint8Array | undefined): JwtKeys {
  if (secret === undefined || secret.length === 0)
    throw invalid("the secret is missing or empty: it is read as private key");
  const bytes = Buffer.from(secret);
  // If a public key were used as the HMAC secret, anyone who has it could forge tokens.
  if (isPublicKey(bytes)) throw invalid("a public key cannot be the secret");
  createSecretKey(bytes);
  return { signing: bytes, verifying: bytes };
}

function readKey(
  file: Uint8Array | undefined,
  name: string,
  read: (input: Buffer) => KeyObject,
): KeyObject | undefined {
  if (file === undefined) return undefined;
  if (file.length === 0) throw invalid(`the ${name} key cannot be read: the file is empty`);
  try {
    return read(Buffer.from(normalizedPem(file)));
  } catch (cause) {
    throw invalid(`the ${name} key cannot be read`, cause);
  }
}

function checkKind(method: JwtMethod, key: KeyObject): void {
  const kind = key.asymmetricKeyType ?? "unknown";
  if (!keyTypes[method.slice(0, 2)]?.includes(kind)) throw invalid(`a key of the kind ${kind} does not fit ${method}`);
  const curve = curves[method];
  const found = key.asymmetricKeyDetails?.namedCurve;
  if (curve !== undefined && found !== curve) throw invalid(`a key on the curve ${found} does not fit ${method}`);
}

function isPublicKey(bytes: Buffer): boolean {
  return /-----BEGIN (RSA )?PUBLIC KEY/.test(bytes.toString("latin1") + normalizedPem(bytes));
}

function toPem(pem: string | Buffer): Buffer {
  return Buffer.from(pem);
}

function invalid(reason: string, cause?: unknown): AuthError {
  return new AuthError({ code: "auth/invalid-key", reason }, { cause });
}
