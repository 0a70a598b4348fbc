export { ExpiringCertificate } from "@quorate/proto";
export {
  DiskUsageReport,
  DiskUsageRequest,
  DiskUsageResponse,
  KeyUsage,
  PrefixUsage,
} from "@quorate/proto";
export {
  ClientLoad,
  Load,
  MemberLoad,
  PrefixLoad,
  TopRequest,
  TopResponse,
} from "@quorate/proto";
