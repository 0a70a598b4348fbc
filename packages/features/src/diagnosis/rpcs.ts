import type { Rpcs } from "@quorate/core/contract";
import { ChangesRequest, DiagnoseRequest, TraceRequest, TracesRequest } from "@quorate/proto";

export const diagnosisRpcs = {
  traces: { path: "/quoratepb.Insight/Traces", request: TracesRequest, permission: "admin" },
  trace: { path: "/quoratepb.Insight/Trace", request: TraceRequest, permission: "admin" },
  changes: { path: "/quoratepb.Insight/Changes", request: ChangesRequest, permission: "admin", revealsData: true },
  diagnose: { path: "/quoratepb.Insight/Diagnose", request: DiagnoseRequest, permission: "admin" },
} as const satisfies Rpcs;
