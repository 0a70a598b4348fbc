type SdkError = Error & {
  /** The body of a response that is not S3's XML, such as the page of a gateway. */
  $responseBodyText?: string;
  code?: unknown;
  $metadata?: { httpStatusCode?: number };
  errors?: readonly Error[];
};

const hints: Readonly<Record<string, string>> = {
  NoSuchBucket: "the bucket does not exist",
  // A read of a missing object is handled elsewhere, so the server has mistaken a listing request for a read.
  NoSuchKey: "the endpoint must name an S3 server, without the bucket",
  NotListing: "the response is not an S3 listing; the endpoint must name an S3 server, without the bucket",
  IncompleteListing: "the listing is cut off or malformed",
  AccessDenied: "access was denied; check the credentials and the bucket's policy",
  InvalidAccessKeyId: "the server does not know the access key",
  SignatureDoesNotMatch: "the secret key is wrong",
  ExpiredToken: "the session token has expired",
  PermanentRedirect: "the bucket is in another region or at another endpoint",
  AuthorizationHeaderMalformed: "the region is probably wrong",
  RequestTimeTooSkewed: "the clock of this machine differs too much from the server's",
  TimeoutError: "the request timed out",
  CredentialsProviderError:
    "no usable credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use another credential source of the AWS SDK",
};

const asErrorName = (text: unknown): string | undefined =>
  typeof text === "string" && /^[A-Z](?:[A-Z]?[a-z][A-Za-z]{1,48}|[A-Z_]{2,48})$/.test(text) ? text : undefined;

const messageLengthMax = 300;

/**
 * Describes an error of the AWS SDK. Only a server's message is included, after the credentials and signatures in it
 * have been masked. Other messages are left out, because they may quote the output of a credential helper.
 */
export async function describeS3Failure(
  error: unknown,
  secrets: () => Promise<readonly (string | undefined)[]>,
): Promise<string> {
  const { name, code, message, $metadata, $responseBodyText: page, errors } = error as SdkError;
  if (errors?.[0] !== undefined) return describeS3Failure(errors[0], secrets);
  const status = $metadata?.httpStatusCode;
  const kind = asErrorName(name) ?? "Error";
  if (status !== undefined) {
    // If there are no credentials, the response came from the credential source, and there is no secret to remove.
    const serverMessage = withoutSecrets(
      page?.replaceAll(/<[^<>]*>/g, " ") ?? message,
      await secrets().catch(() => []),
    );
    const parts = [
      hints[kind],
      serverMessage === "" || serverMessage === "UnknownError" ? undefined : `the server says: ${serverMessage}`,
    ];
    const details = parts.filter((part) => part !== undefined).join("; ");
    return `${kind} (HTTP ${status})${details === "" ? "" : `: ${details}`}`;
  }
  if (code === "EPROXY" || message === "no connection in time")
    return `the connection to the S3 endpoint failed: ${message}`;
  if (asErrorName(code) !== undefined) {
    const advice = /CERT|VERIFY|ISSUER/.test(String(code))
      ? "; AWS_CA_BUNDLE or SSL_CERT_FILE can name its authority"
      : "";
    return `the connection to the S3 endpoint failed: ${code}${advice}`;
  }
  return hints[kind] ?? `the request failed with ${kind}; check the endpoint, region and credentials`;
}

function withoutSecrets(message: string, secrets: readonly (string | undefined)[]): string {
  let text = message.replaceAll(/(Credential|Signature|Security-Token)([=:]\s*)[^\s,&]+/gi, "$1$2***");
  for (const secret of secrets) if (secret) text = text.replaceAll(secret, "***");
  return text
    .replaceAll(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .slice(0, messageLengthMax);
}
