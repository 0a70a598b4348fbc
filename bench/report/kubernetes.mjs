// What bench/kubernetes.mjs has measured, as text.
import { cellsOf, markdownTable } from "../table.mjs";

/** One line for each row, without delays: most of them are the API server's own. */
export function kubernetesTable({ rows, machine }) {
  const lines = rows.map((row) => cellsOf(row, machine.processors).slice(0, 5));
  return markdownTable(["what", "unit", "Quorate", "peer", "ratio"], lines);
}

/** The section of docs/performance.md. */
export function kubernetesText(results) {
  const { date, machine, peer, settings } = results;
  return [
    "## Under Kubernetes",
    "",
    `A real \`kube-apiserver\` in front of a member of each side, ${settings.inflight} requests in flight, objects of ${settings.valueBytes} bytes. It takes far more processor time than`,
    `its store, so the rates say little beside the time that the store took for each request. Made by \`node bench/kubernetes.mjs --peer PATH --seconds 10 --json bench/results/kubernetes.json\` and`,
    `\`pnpm bench:report\`; measured on ${date.slice(0, 10)} at commit ${machine.commit}, ${machine.processors} × ${machine.processor}, beside ${peer}.`,
    "",
    kubernetesTable(results),
  ].join("\n");
}
