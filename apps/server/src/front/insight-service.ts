import { BackupRequest, ChangesRequest, DiagnoseRequest, TraceRequest, TracesRequest } from "@quorate/proto";
import type { GrpcServices } from "@quorate/transport";
import { insightPath } from "./call-recorder.js";
import { callerOf } from "./caller.js";
import { decodeRequest, type Front } from "./front.js";

/** What Quorate tells beside etcd's API: traces of requests, and what is wrong in the cluster. */
export function registerInsight(services: GrpcServices, front: Front): void {
  services.unary(`${insightPath}Traces`, (call, message) => {
    const request = decodeRequest(call, TracesRequest, message);
    if (request === undefined) return;
    front.link.send({ kind: "traces", serial: front.expect(call), caller: callerOf(front, call), request });
  });
  services.unary(`${insightPath}Trace`, (call, message) => {
    const request = decodeRequest(call, TraceRequest, message);
    if (request === undefined) return;
    front.link.send({ kind: "trace", serial: front.expect(call), caller: callerOf(front, call), id: request.id });
  });
  services.unary(`${insightPath}Changes`, (call, message) => {
    const request = decodeRequest(call, ChangesRequest, message);
    if (request === undefined) return;
    front.link.send({ kind: "changes", serial: front.expect(call), caller: callerOf(front, call), request });
  });
  services.unary(`${insightPath}Diagnose`, (call, message) => {
    if (decodeRequest(call, DiagnoseRequest, message) === undefined) return;
    front.link.send({ kind: "diagnose", serial: front.expect(call), caller: callerOf(front, call) });
  });
  for (const [method, isNow] of [
    ["BackupStatus", false],
    ["BackupNow", true],
  ] as const) {
    services.unary(`${insightPath}${method}`, (call, message) => {
      if (decodeRequest(call, BackupRequest, message) === undefined) return;
      front.link.send({ kind: "backup", serial: front.expect(call), caller: callerOf(front, call), isNow });
    });
  }
}
