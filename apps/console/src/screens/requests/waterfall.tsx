import { useApp } from "../../app.js";
import { commandWithNames } from "../../commands/command.js";
import { translate, formatDateTime } from "../../language/translate.js";
import type { TraceSpan } from "../../member/diagnostics.js";
import { CommandLine } from "../../components/command-line.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { Icon } from "../../components/icon.js";
import { usePolled } from "../../components/polled.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { urlOf } from "../../route.js";
import { formatMicroseconds, shortMethod } from "./trace-format.js";

/** The number of colours, which are assigned to members in order of appearance. */
const colours = 5;

/** A waterfall chart of one request's spans on all members. */
export function Waterfall({ id }: { id: string }) {
  const { diagnostics } = useApp();
  // A change of `about` discards the result and loads again. `silent` lists the members that did not respond.
  const { value, error } = usePolled((stop) => diagnostics.trace(id, stop), { about: [id] });
  const { trace, spans = [], silent_members: silent = [] } = value ?? {};
  const depths = depthsOf(spans);
  const end = Math.max(
    1,
    ...spans.map(({ offset_us: offset = "0", duration_us: took = "0" }) => Number(offset) + Number(took)),
  );
  const members = [...new Set(spans.map(({ member_id: member }) => member))];
  return (
    <>
      <ScreenHeader title={trace === undefined ? translate("Request trace") : shortMethod(trace.method ?? "")}>
        <a class="button" href={urlOf("requests")}>
          <Icon name="back" size={16} /> {translate("All requests")}
        </a>
      </ScreenHeader>
      <ErrorAlert error={error} />
      {trace === undefined ? undefined : (
        <p>
          {formatDateTime(Number(trace.start_us ?? 0) / 1000)} · {trace.member_name} ·{" "}
          <strong>{formatMicroseconds(Number(trace.duration_us ?? 0))}</strong>
          {trace.explanation === undefined ? "" : ` · ${trace.explanation}`}
        </p>
      )}
      {trace?.trace_id === undefined ? undefined : (
        <p class="faint">{translate("Exported as trace {id}", { id: trace.trace_id })}</p>
      )}
      {silent.length === 0 ? undefined : (
        <p class="faint">
          {translate("Spans from {count} {count|member|members} are missing.", { count: silent.length })}
        </p>
      )}
      {spans.length === 0 ? undefined : (
        <table class="waterfall">
          <thead>
            <tr>
              <th scope="col">{translate("Span")}</th>
              <th scope="col">{translate("Member")}</th>
              <th scope="col">{translate("Duration")}</th>
              <th scope="col">
                <span class="hidden">{translate("Timeline")}</span>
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
                  <td class="number">{span.open === true ? translate("in progress") : formatMicroseconds(took)}</td>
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
      <CommandLine command={commandWithNames(["trace"], id)} />
    </>
  );
}

/** The nesting depth of each span. Parents come before their children. */
function depthsOf(spans: readonly TraceSpan[]): ReadonlyMap<string, number> {
  const depths = new Map<string, number>();
  for (const { id, parent_id: parent = "" } of spans) depths.set(id, (depths.get(parent) ?? -1) + 1);
  return depths;
}
