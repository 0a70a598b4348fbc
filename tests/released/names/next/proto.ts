export {
  Cause,
  CauseAnalysis,
  ReportedShortage,
  RequestWait,
  ResourceCondition,
} from "@quorate/proto";
