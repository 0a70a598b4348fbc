// Finds the commands in a diagnosis that an operator is told to run.
type Diagnosis = Readonly<{ findings?: { advice?: string }[] }>;

/** Those that the faults of this benchmark can lead to. */
const command = /"quoratectl ((?:move-leader|trace|top|du)\b[^"]*)"/;

/** @param diagnosis the JSON output of `quoratectl diagnose`, which is empty if it has failed. */
export function advisedCommands(diagnosis: string): string[] {
  const { findings = [] }: Diagnosis = JSON.parse(diagnosis.trim() || "{}");
  return findings.flatMap(({ advice = "" }) => command.exec(advice)?.[1] ?? []);
}
