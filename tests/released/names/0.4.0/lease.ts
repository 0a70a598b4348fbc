export {
  createLeases,
  type EndedLease,
  type LeaseHandle,
  type Leases,
  type LeasesOptions,
} from "@quorate/lease";
