/** Whether the error of a TLS connection concerns a certificate, as opposed to the network. */
export function isCertificateError(message: string): boolean {
  return /certificate|x509|DNSNames/i.test(message);
}
