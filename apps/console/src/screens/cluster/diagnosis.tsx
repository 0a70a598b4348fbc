import { splitAdvice } from "@quorate/proto/internal/advice";
import { parseCommand, plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { Cause } from "../../member/diagnostics.js";
import { CommandLine } from "../../components/command-line.js";
import { urlOf } from "../../route.js";

/** Shows the root causes that the diagnosis has found, most severe first. The member supplies the texts. */
export function Diagnosis({ causes }: { causes: readonly Cause[] }) {
  if (causes.length === 0) return undefined;
  return (
    <section class="findings" aria-label={translate("Diagnosis")}>
      {causes.map((cause) => (
        <CauseCard key={`${cause.finding.kind} ${cause.finding.sentence}`} {...cause} />
      ))}
      <CommandLine command={plainCommand("diagnose")} />
    </section>
  );
}

/** `symptoms` are the findings that follow from the cause, and `reactions` say what the cluster has done about it. */
function CauseCard({ finding: { severity, sentence, advice = "" }, symptoms = [], reactions = [] }: Cause) {
  return (
    <div class={`verdict cause ${severity === "CRITICAL" ? "bad" : severity === "WARNING" ? "careful" : "note"}`}>
      <h2>{sentence}</h2>
      <dl>
        {symptoms.length === 0 ? undefined : <dt>{translate("Symptoms")}</dt>}
        {symptoms.map((one) => (
          <dd key={one.sentence}>
            {one.sentence} {one.kind === "slow-request" ? <Advice advice={one.advice ?? ""} /> : undefined}
          </dd>
        ))}
        {reactions.length === 0 ? undefined : <dt>{translate("Response")}</dt>}
        {reactions.map((one) => (
          <dd key={one}>{one}</dd>
        ))}
        <dt>{translate("Action")}</dt>
        <dd>
          <Advice advice={advice} />
        </dd>
      </dl>
    </div>
  );
}

/** Shows each command as the other screens do, with the endpoint and the user. A trace is linked instead. */
function Advice({ advice }: { advice: string }) {
  return splitAdvice(advice).map(({ kind, text }) => {
    if (kind === "prose") return `${text} `;
    const [name, id] = text.split(" ");
    return name === "trace" ? (
      <a key={text} href={urlOf("requests", { id })}>
        {id}
      </a>
    ) : (
      <CommandLine key={text} command={parseCommand(text)} />
    );
  });
}
