export {
  recoverReplica,
  type MemberStatus,
  type ReplicaStatus,
} from "@quorate/replica";
