import type { KernelView } from "@quorate/core";
import { type ChangeRecorder, type Feature, routesOf, unaryHandler } from "@quorate/core/contract";
import { ChangesResponse, DiagnoseResponse, TraceResponse, TracesResponse } from "@quorate/proto";
import { ChangesHandler } from "./changes-handler.js";
import { RevisionMetadataTable } from "./revision-metadata.js";
import { diagnose, type MoreFindings } from "./diagnose.js";
import { selectExpiring } from "./expiring-certificates.js";
import { RevisionMetadataStore } from "./revision-metadata-store.js";
import { RevisionMetadataRecorder } from "./revision-metadata-recorder.js";
import { RequestTraces } from "./request-traces.js";
import { diagnosisRpcs } from "./rpcs.js";
import { slowClientOf } from "./slow-clients.js";
import { TracesHandler } from "./traces-handler.js";

type Kernel = KernelView<
  | "state"
  | "raft"
  | "log"
  | "requestIds"
  | "requests"
  | "headers"
  | "leadership"
  | "stages"
  | "applyMonitor"
  | "memberConditions"
  | "availability"
  | "peerRequests"
  | "otherMembers"
>;

/**
 * Traces of slow and failed requests, the times and authors of changes, and `quoratectl diagnose`. `moreFindings`
 * returns the problems that other features add to a diagnosis.
 */
export function openDiagnosis(
  kernel: Kernel,
  moreFindings: MoreFindings,
): Feature<keyof typeof diagnosisRpcs> & Readonly<{ traces: RequestTraces; changes: ChangeRecorder }> {
  const { options, ports } = kernel;
  const traces = new RequestTraces(kernel, options.limits, ports);
  const tracesHandler = new TracesHandler({ ...kernel, traces });
  const metadata = new RevisionMetadataTable();
  const metadataStore = new RevisionMetadataStore(metadata, ports);
  const changesHandler = new ChangesHandler({ ...kernel, metadata, metadataStore }, ports);
  // A member's condition is the status report that it contributes to a diagnosis.
  kernel.memberConditions.include(() => ({
    ...slowClientOf(kernel.state.mvcc, ports.clock.monotonicMs()),
    ...ports.processCondition?.(),
    service: {
      cause: kernel.availability.service.cause,
      leaderChanges: [...kernel.memberConditions.leaderHistory.changes],
    },
    expiringCertificates: selectExpiring(ports.certificates?.() ?? [], ports.clock.wallMs()),
  }));
  return {
    traces,
    changes: new RevisionMetadataRecorder({ metadata, applyMonitor: kernel.applyMonitor }, ports),
    routes: routesOf(diagnosisRpcs, {
      traces: unaryHandler(kernel, TracesResponse, (request) => tracesHandler.list(request)),
      trace: unaryHandler(kernel, TraceResponse, (request, trace) => tracesHandler.show(request, trace)),
      changes: unaryHandler(kernel, ChangesResponse, (request) => changesHandler.handle(request)),
      diagnose: unaryHandler(kernel, DiagnoseResponse, (request) =>
        diagnose(kernel, request, tracesHandler, moreFindings),
      ),
    }),
    start: () => metadataStore.start(),
    stop() {
      traces.stop();
      metadataStore.stop();
    },
  };
}
