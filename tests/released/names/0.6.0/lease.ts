export {
  LeaseExpiry,
  type LeaseExpiryOptions,
  type LeaseExpiryPorts,
  type RenewalCallback,
  type LeaseLog,
  type LeaseEntry,
} from "@quorate/lease";
