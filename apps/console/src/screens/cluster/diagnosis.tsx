import { plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { Finding } from "../../member/insight.js";
import { CommandLine } from "../../parts/command-line.js";
import { addressOf } from "../../route.js";

/** What is wrong in the cluster and what to do, in the member's own sentences. */
export function Diagnosis({ findings }: { findings: readonly Finding[] }) {
  if (findings.length === 0) return undefined;
  return (
    <section class="findings" aria-label={say("Diagnosis")}>
      {findings.map(({ severity, kind = "", sentence = "", advice = "" }) => (
        <p
          key={kind + sentence}
          class={`verdict ${severity === "CRITICAL" ? "bad" : severity === "WARNING" ? "careful" : "note"}`}
        >
          <strong>{sentence}</strong> <WithTraces text={advice} />
        </p>
      ))}
      <CommandLine command={plainCommand("diagnose")} />
    </section>
  );
}

/** A text in which the ids of traces lead to their waterfalls. */
function WithTraces({ text }: { text: string }) {
  return text.split(/\b([0-9a-f]{32})\b/).map((part, at) =>
    at % 2 === 0 ? (
      part
    ) : (
      <a key={part} href={addressOf("requests", { id: part })}>
        {part}
      </a>
    ),
  );
}
