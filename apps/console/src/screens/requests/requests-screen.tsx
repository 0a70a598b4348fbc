import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate, formatTimeOfDay } from "../../language/translate.js";
import type { TraceSummary } from "../../member/diagnostics.js";
import { CommandLine } from "../../components/command-line.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { usePolled } from "../../components/polled.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { WideTable } from "../../components/wide-table.js";
import { urlOf, route } from "../../route.js";
import { formatMicroseconds, shortMethod } from "./trace-format.js";
import { Waterfall } from "./waterfall.js";

const pollEveryMs = 5000;
const initialTraceLimit = 40;
/** The most traces that a member returns in one response. */
const tracesMax = 1000;
type Choice = "slowest" | "newest" | "failed";

/** Lists the traces of the slowest and the failed requests of the last hour. */
export function RequestsScreen() {
  const { health, diagnostics } = useApp();
  const id = route.value.values.get("id");
  const [choice, setChoice] = useState<Choice>("slowest");
  const [limit, setLimit] = useState(initialTraceLimit);
  const { value, error } = usePolled(
    (stop) =>
      diagnostics.traces(
        { limit, order: choice === "slowest" ? "SLOWEST" : "NEWEST", ...(choice === "failed" ? { failed: true } : {}) },
        stop,
      ),
    // A change of `about` discards the listed traces, whereas a change of `refetchOn` only reloads them.
    { everyMs: pollEveryMs, about: [choice], refetchOn: [limit] },
  );
  if (id !== null) return <Waterfall id={id} />;
  const traces = value?.traces ?? [];
  // The names of the members that did not respond to the query.
  const silent = (value?.silent_members ?? []).map(
    (silentId) => health.members.value.find(({ member }) => member.id === silentId)?.member.name || silentId,
  );
  const names: Readonly<Record<Choice, string>> = {
    slowest: translate("Slowest"),
    newest: translate("Newest"),
    failed: translate("Failed"),
  };
  return (
    <>
      <ScreenHeader title={translate("Requests")}>
        {(Object.keys(names) as Choice[]).map((one) => (
          <button key={one} type="button" aria-pressed={one === choice} onClick={() => setChoice(one)}>
            {names[one]}
          </button>
        ))}
      </ScreenHeader>
      <ErrorAlert error={error} />
      {silent.length === 0 ? undefined : (
        <p class="faint">
          {translate("No response from {names}: requests served there are missing.", { names: silent.join(", ") })}
        </p>
      )}
      {value !== undefined && traces.length === 0 ? (
        <p class="faint">{translate("No such request in the last hour.")}</p>
      ) : undefined}
      {traces.length === 0 ? undefined : (
        <WideTable class="traces">
          <thead>
            <tr>
              <th scope="col">{translate("Time")}</th>
              <th scope="col">{translate("Request")}</th>
              <th scope="col">{translate("Member")}</th>
              <th scope="col">{translate("Duration")}</th>
              <th scope="col">{translate("Explanation")}</th>
            </tr>
          </thead>
          <tbody>
            {traces.map((trace) => (
              <TraceRow key={trace.id} trace={trace} />
            ))}
          </tbody>
        </WideTable>
      )}
      {value?.more === true && limit < tracesMax ? (
        <div class="buttons">
          <button type="button" onClick={() => setLimit(Math.min(tracesMax, 4 * limit))}>
            {translate("Show more")}
          </button>
        </div>
      ) : undefined}
      {value?.count === undefined ? undefined : (
        <p class="faint">{translate("{count} {count|request|requests} recorded.", { count: Number(value.count) })}</p>
      )}
      <CommandLine command={plainCommand("trace")} />
    </>
  );
}

function TraceRow({ trace }: { trace: TraceSummary }) {
  const {
    id,
    method = "",
    member_name: member = "",
    start_us: start = "0",
    duration_us: duration = "0",
    code = 0,
  } = trace;
  return (
    <tr class={code === 0 ? "" : "failed"}>
      <td>{formatTimeOfDay(Number(start) / 1000)}</td>
      <td>
        <a href={urlOf("requests", { id })}>{shortMethod(method)}</a>
      </td>
      <td>{member}</td>
      <td class="number">{formatMicroseconds(Number(duration))}</td>
      <td>{trace.explanation}</td>
    </tr>
  );
}
