export {
  ClusterLink,
  ClusterNetwork,
  LeaderChange,
  LinkCondition,
  RelayedConditions,
  ServiceCondition,
  StoreIdentity,
} from "@quorate/proto";
