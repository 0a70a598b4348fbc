export {
  certificatesIn,
  whyClientCertificateFails,
  clientContext,
  type ClientTls,
  connectTls,
  commonNameOf,
  matchesHostname,
  subjectAltNames,
  type Authorities,
  authoritiesOf,
  findIncompatibilities,
  loadPeerVerifier,
  type PeerIdentity,
  type PeerVerifier,
  presentedCertificates,
} from "@quorate/common";
export {
  systemCodeOf,
  withCode,
} from "@quorate/common";
export { parseJsonText } from "@quorate/common";
