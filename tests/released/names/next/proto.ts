export { ExpiringCertificate } from "@quorate/proto";
export {
  DiskUsageReport,
  DiskUsageRequest,
  DiskUsageResponse,
  KeyUsage,
  PrefixUsage,
} from "@quorate/proto";
