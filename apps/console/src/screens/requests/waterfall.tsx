import { useApp } from "../../app.js";
import { namingCommand } from "../../commands/command.js";
import { say, sayTime } from "../../language/say.js";
import type { TraceSpan } from "../../member/insight.js";
import { CommandLine } from "../../parts/command-line.js";
import { Problem } from "../../parts/problem.js";
import { Icon } from "../../parts/icon.js";
import { usePolled } from "../../parts/polled.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { addressOf } from "../../route.js";
import { sayMicroseconds, shortMethod } from "./trace-words.js";

/** The number of colours, which are assigned to members in order of appearance. */
const colours = 5;

/** A waterfall chart of one request's spans on all members. */
export function Waterfall({ id }: { id: string }) {
  const { insight } = useApp();
  const { value, error } = usePolled((stop) => insight.trace(id, stop), { about: [id] });
  const { trace, spans = [], silent_members: silent = [] } = value ?? {};
  const depths = depthsOf(spans);
  const end = Math.max(
    1,
    ...spans.map(({ offset_us: offset = "0", duration_us: took = "0" }) => Number(offset) + Number(took)),
  );
  const members = [...new Set(spans.map(({ member_id: member }) => member))];
  return (
    <>
      <ScreenHead title={trace === undefined ? say("Request trace") : shortMethod(trace.method ?? "")}>
        <a class="button" href={addressOf("requests")}>
          <Icon name="back" size={16} /> {say("All requests")}
        </a>
      </ScreenHead>
      <Problem error={error} />
      {trace === undefined ? undefined : (
        <p>
          {sayTime(Number(trace.start_us ?? 0) / 1000)} · {trace.member_name} ·{" "}
          <strong>{sayMicroseconds(Number(trace.duration_us ?? 0))}</strong>
          {trace.explanation === undefined ? "" : ` · ${trace.explanation}`}
        </p>
      )}
      {trace?.trace_id === undefined ? undefined : (
        <p class="faint">{say("Exported as trace {id}", { id: trace.trace_id })}</p>
      )}
      {silent.length === 0 ? undefined : (
        <p class="faint">{say("Spans from {count} {count|member|members} are missing.", { count: silent.length })}</p>
      )}
      {spans.length === 0 ? undefined : (
        <table class="waterfall">
          <thead>
            <tr>
              <th scope="col">{say("Span")}</th>
              <th scope="col">{say("Member")}</th>
              <th scope="col">{say("Duration")}</th>
              <th scope="col">
                <span class="hidden">{say("Timeline")}</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {spans.map((span) => {
              const [offset, took] = [Number(span.offset_us ?? 0), Number(span.duration_us ?? 0)];
              const facts = (span.attributes ?? []).map(({ name, value: text }) => `${name} = ${text}`).join("\n");
              return (
                <tr key={span.id} title={facts}>
                  <td class="span" style={{ "--depth": depths.get(span.id) ?? 0 }}>
                    {span.name}
                  </td>
                  <td>{span.member_name}</td>
                  <td class="number">{span.open === true ? say("in progress") : sayMicroseconds(took)}</td>
                  <td class="times">
                    <span
                      class={`colour-${members.indexOf(span.member_id) % colours}`}
                      style={{
                        marginInlineStart: `${(100 * Math.max(0, offset)) / end}%`,
                        width: `${(100 * took) / end}%`,
                      }}
                    />
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      )}
      <CommandLine command={namingCommand(["trace"], id)} />
    </>
  );
}

/** The nesting depth of each span. Parents come before their children. */
function depthsOf(spans: readonly TraceSpan[]): ReadonlyMap<string, number> {
  const depths = new Map<string, number>();
  for (const { id, parent_id: parent = "" } of spans) depths.set(id, (depths.get(parent) ?? -1) + 1);
  return depths;
}
