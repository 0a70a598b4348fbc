import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { BackupState, Finding, MemberVersion } from "../../member/insight.js";
import { CommandLine } from "../../parts/command-line.js";
import { usePolled } from "../../parts/polled.js";
import { addressOf } from "../../route.js";

const askEveryMs = 15_000;

/** What is wrong in the cluster and what to do, in the member's own sentences. */
export function Diagnosis() {
  const { insight } = useApp();
  const { value } = usePolled((stop) => insight.diagnosis(stop), askEveryMs);
  if (value === undefined) return undefined;
  return (
    <>
      {value.findings.length === 0 ? undefined : <Findings findings={value.findings} />}
      {value.backup === undefined ? undefined : <BackupLine backup={value.backup} />}
      <VersionLine members={value.members} />
    </>
  );
}

function VersionLine({ members }: { members: readonly MemberVersion[] }) {
  const versions = new Set(members.flatMap(({ version }) => version ?? []));
  const namesOf = (version: string) => members.filter((one) => one.version === version).map((one) => one.member_name);
  const texts = [...versions].map((version) => `Quorate ${version} (${namesOf(version).join(", ")})`);
  return texts.length === 0 ? undefined : <p class="faint">{texts.join(" · ")}</p>;
}

function BackupLine({ backup }: { backup: BackupState }) {
  const { url = "", archived_revision: revision = "0", lag_us = "0" } = backup;
  const seconds = (Number(lag_us) / 1e6).toFixed(1);
  return (
    <p class="faint">
      {say("Backup to {url}: archived up to revision {revision}, lag {seconds} s.", { url, revision, seconds })}
    </p>
  );
}

function Findings({ findings }: { findings: readonly Finding[] }) {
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
