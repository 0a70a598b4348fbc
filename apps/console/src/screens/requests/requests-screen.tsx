import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say, sayClock } from "../../language/say.js";
import type { TraceSummary } from "../../member/insight.js";
import { CommandLine } from "../../parts/command-line.js";
import { Problem } from "../../parts/problem.js";
import { usePolled } from "../../parts/polled.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { addressOf, route } from "../../route.js";
import { sayMicroseconds, shortMethod } from "./trace-words.js";
import { Waterfall } from "./waterfall.js";

const askEveryMs = 5000;
const firstTraces = 40;
/** The most traces that a member returns in one response. */
const tracesMax = 1000;
type Choice = "slowest" | "newest" | "failed";

/** Lists the traces of the slowest and the failed requests of the last hour. */
export function RequestsScreen() {
  const { health, insight } = useApp();
  const id = route.value.values.get("id");
  const [choice, setChoice] = useState<Choice>("slowest");
  const [limit, setLimit] = useState(firstTraces);
  const { value, error } = usePolled(
    (stop) =>
      insight.traces(
        { limit, order: choice === "slowest" ? "SLOWEST" : "NEWEST", ...(choice === "failed" ? { failed: true } : {}) },
        stop,
      ),
    { everyMs: askEveryMs, about: [choice], againOn: [limit] },
  );
  if (id !== null) return <Waterfall id={id} />;
  const traces = value?.traces ?? [];
  const silent = (value?.silent_members ?? []).map(
    (silentId) => health.members.value.find(({ member }) => member.id === silentId)?.member.name || silentId,
  );
  const names: Readonly<Record<Choice, string>> = {
    slowest: say("Slowest"),
    newest: say("Newest"),
    failed: say("Failed"),
  };
  return (
    <>
      <ScreenHead title={say("Requests")}>
        {(Object.keys(names) as Choice[]).map((one) => (
          <button key={one} type="button" aria-pressed={one === choice} onClick={() => setChoice(one)}>
            {names[one]}
          </button>
        ))}
      </ScreenHead>
      <Problem error={error} />
      {silent.length === 0 ? undefined : (
        <p class="faint">
          {say("No response from {names}: requests served there are missing.", { names: silent.join(", ") })}
        </p>
      )}
      {value !== undefined && traces.length === 0 ? (
        <p class="faint">{say("No such request in the last hour.")}</p>
      ) : undefined}
      {traces.length === 0 ? undefined : (
        <div class="wide-table">
          <table class="traces">
            <thead>
              <tr>
                <th scope="col">{say("Time")}</th>
                <th scope="col">{say("Request")}</th>
                <th scope="col">{say("Member")}</th>
                <th scope="col">{say("Duration")}</th>
                <th scope="col">{say("Explanation")}</th>
              </tr>
            </thead>
            <tbody>
              {traces.map((trace) => (
                <TraceRow key={trace.id} trace={trace} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {value?.more === true && limit < tracesMax ? (
        <div class="buttons">
          <button type="button" onClick={() => setLimit(Math.min(tracesMax, 4 * limit))}>
            {say("Show more")}
          </button>
        </div>
      ) : undefined}
      {value?.count === undefined ? undefined : (
        <p class="faint">{say("{count} {count|request|requests} recorded.", { count: Number(value.count) })}</p>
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
      <td>{sayClock(Number(start) / 1000)}</td>
      <td>
        <a href={addressOf("requests", { id })}>{shortMethod(method)}</a>
      </td>
      <td>{member}</td>
      <td class="number">{sayMicroseconds(Number(duration))}</td>
      <td>{trace.explanation}</td>
    </tr>
  );
}
