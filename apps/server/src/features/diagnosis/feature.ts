import { ChangesResponse, DiagnoseResponse, TraceResponse, TracesResponse } from "@quorate/proto";
import type { ChangeRecorder, Feature } from "../../core/contract/feature.js";
import { unaryHandler, routesOf } from "../../core/contract/rpc.js";
import type { KernelView } from "../../core/kernel.js";
import { ChangeAnswers } from "./change-answers.js";
import { ChangeNotes } from "./change-notes.js";
import { diagnose, type MoreFindings } from "./diagnose.js";
import { selectExpiring } from "./expiring-certificates.js";
import { KeepNotes } from "./keep-notes.js";
import { NoteTaker } from "./note-taker.js";
import { RequestTraces } from "./request-traces.js";
import { diagnosisRpcs } from "./rpcs.js";
import { slowClientOf } from "./slow-clients.js";
import { TraceAnswers } from "./trace-answers.js";

type Kernel = KernelView<
  | "state"
  | "raft"
  | "log"
  | "requestIds"
  | "requests"
  | "headers"
  | "leadership"
  | "stages"
  | "witness"
  | "memberConditions"
  | "availability"
  | "peerRequests"
  | "otherMembers"
>;

/** Traces of slow and failed requests, the times and authors of changes, and `quoratectl diagnose`. */
export function openDiagnosis(
  kernel: Kernel,
  moreFindings: MoreFindings,
): Feature<keyof typeof diagnosisRpcs> & Readonly<{ traces: RequestTraces; changes: ChangeRecorder }> {
  const { options, ports } = kernel;
  const traces = new RequestTraces(kernel, options.limits, ports);
  const traceAnswers = new TraceAnswers({ ...kernel, traces });
  const notes = new ChangeNotes();
  const keepNotes = new KeepNotes(notes, ports);
  const changeAnswers = new ChangeAnswers({ ...kernel, notes, keepNotes }, ports);
  kernel.memberConditions.include(() => ({
    ...slowClientOf(kernel.state.mvcc, ports.clock.monotonicMs()),
    service: {
      cause: kernel.availability.service.cause,
      leaderChanges: [...kernel.memberConditions.leaderHistory.changes],
    },
    expiringCertificates: selectExpiring(ports.certificates?.() ?? [], ports.clock.wallMs()),
  }));
  return {
    traces,
    changes: new NoteTaker({ notes, witness: kernel.witness }, ports),
    routes: routesOf(diagnosisRpcs, {
      traces: unaryHandler(kernel, TracesResponse, (request) => traceAnswers.list(request)),
      trace: unaryHandler(kernel, TraceResponse, (request, trace) => traceAnswers.show(request, trace)),
      changes: unaryHandler(kernel, ChangesResponse, (request) => changeAnswers.tell(request)),
      diagnose: unaryHandler(kernel, DiagnoseResponse, (request) =>
        diagnose(kernel, request, traceAnswers, moreFindings),
      ),
    }),
    start: () => keepNotes.start(),
    stop() {
      traces.stop();
      keepNotes.stop();
    },
  };
}
