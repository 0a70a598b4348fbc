export {
  Cause,
  CauseAnalysis,
  ReportedShortage,
  RequestWait,
  ResourceCondition,
} from "@quorate/proto";
export {
  WitnessAddRequest,
  WitnessAddResponse,
  WitnessCondition,
  WitnessRecord,
  WitnessRemoveRequest,
  WitnessRemoveResponse,
  WitnessStatusRequest,
  WitnessStatusResponse,
} from "@quorate/proto";
export { FaultOnset } from "@quorate/proto";
