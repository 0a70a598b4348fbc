type SdkError = Error & { code?: unknown; $metadata?: { httpStatusCode?: number }; errors?: readonly Error[] };

const hints: Readonly<Record<string, string>> = {
  NoSuchBucket: "the bucket does not exist",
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

const word = (text: unknown): string | undefined =>
  typeof text === "string" && /^[A-Z](?:[a-z][A-Za-z]{1,48}|[A-Z_]{2,48})$/.test(text) ? text : undefined;

/**
 * Describes an error of the SDK by its codes. Its message is left out: servers quote access keys
 * and signed requests there, and credential helpers their output.
 */
export function describeS3Failure(error: unknown): string {
  const { name, code, $metadata, errors } = error as SdkError;
  if (errors?.[0] !== undefined) return describeS3Failure(errors[0]);
  const status = $metadata?.httpStatusCode;
  const kind = word(name) ?? "Error";
  if (status !== undefined) return `${kind} (HTTP ${status})${hints[kind] === undefined ? "" : `: ${hints[kind]}`}`;
  if (word(code) !== undefined) return `the connection to the S3 endpoint failed: ${code}`;
  return hints[kind] ?? `the request failed with ${kind}; check the endpoint, region and credentials`;
}
