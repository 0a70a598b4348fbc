// What bench/kubernetes.mjs has measured, as text.
import { cellsOf, markdownTable } from "../table.mjs";
import { provenance } from "./runs.ts";

/** One line for each row, without delays: most of them are the API server's own. */
export function kubernetesTable({ rows, machine }) {
  const lines = rows.map((row) => cellsOf(row, machine.processors).slice(0, 5));
  return markdownTable(["benchmark", "unit", "Quorate", "peer", "ratio"], lines);
}

/** The section of bench/RESULTS.md. */
export function kubernetesText(results) {
  const { machine, peer, settings } = results;
  return [
    "## Under Kubernetes",
    "",
    `A real \`kube-apiserver\` in front of one member, ${settings.inflight} requests in flight, ${settings.valueBytes}-byte objects. The API server uses far more CPU time than its store, so`,
    "compare the store's CPU time per request rather than throughput. Measured with `node bench/kubernetes.mjs --peer PATH --seconds 10`",
    `on ${provenance(results)}, ${machine.processors} × ${machine.processor}, against ${peer}.`,
    "",
    kubernetesTable(results),
  ].join("\n");
}
