// OpenSSL's verdict on a certificate chain, where Node does not report it by itself (contributing/decisions/0060-listener-policy.md).
import type { X509Certificate } from "node:crypto";
import process from "node:process";
import type { SecureContext, TLSSocket } from "node:tls";

/** OpenSSL's code for what is wrong with the other end's chain, or undefined if it has verified one. */
export function verificationErrorOf(socket: TLSSocket): string | undefined {
  // Node sets `authorized` from this undocumented method. Without the method, nobody is authorized.
  const { ssl } = socket as { ssl?: { verifyError?(): NodeJS.ErrnoException | null } | null };
  const error = ssl?.verifyError?.();
  return error === null ? undefined : (error?.code ?? "CERT_REJECTED");
}

/**
 * Verifies a server's chain against `trustStore`, without its host name. Node verifies only in a handshake, so this replays
 * the chain to a TLS 1.2 client in memory, and stops before the key exchange.
 * @returns as `verificationErrorOf`.
 */
export function verifyServerChain(
  chain: readonly X509Certificate[],
  trustStore: SecureContext,
): Promise<string | undefined> {
  const [clientSide, serverSide] = process.getBuiltinModule("node:stream").duplexPair();
  const flight = serverFlight(chain);
  const client = process
    .getBuiltinModule("node:tls")
    .connect({ socket: clientSide, secureContext: trustStore, rejectUnauthorized: false });
  return new Promise<string | undefined>((resolve) => {
    client.on("error", () => resolve("CERT_REJECTED"));
    serverSide.once("data", () => {
      // The client's own listener was added earlier, so it has processed the data when this one runs.
      clientSide.once("data", () =>
        resolve(client.getPeerCertificate()?.raw ? verificationErrorOf(client) : "CERT_REJECTED"),
      );
      serverSide.write(flight);
    });
  }).finally(() => client.destroy());
}

const recordBytesMax = 16_384;
const hex = (text: string): Buffer => Buffer.from(text, "hex");

/** The records of ServerHello and Certificate (RFC 5246, section 7.4). */
function serverFlight(chain: readonly X509Certificate[]): Buffer {
  const [version, random, noSession, noCompression] = [hex("0303"), Buffer.alloc(32), hex("00"), hex("00")];
  // ECDHE with AES-128-GCM, in the variant that fits the key.
  const suite = hex(chain[0]?.publicKey.asymmetricKeyType?.startsWith("rsa") ? "c02f" : "c02b");
  const renegotiationInfo = withLength(2, hex("ff01000100"));
  const hello = withLength(3, version, random, noSession, suite, noCompression, renegotiationInfo);
  const certificates = withLength(3, withLength(3, ...chain.map(({ raw }) => withLength(3, raw))));
  const messages = Buffer.concat([hex("02"), hello, hex("0b"), certificates]);
  const records: Buffer[] = [];
  for (let at = 0; at < messages.length; at += recordBytesMax) {
    records.push(hex("16"), version, withLength(2, messages.subarray(at, at + recordBytesMax)));
  }
  return Buffer.concat(records);
}

function withLength(lengthBytes: number, ...parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(lengthBytes), ...parts]);
  bytes.writeUIntBE(bytes.length - lengthBytes, 0, lengthBytes);
  return bytes;
}
