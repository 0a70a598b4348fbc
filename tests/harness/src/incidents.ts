/** What a fault that a test injects can explain: a kind of incident, or the log lines that match a pattern. */
export type Explanation = "corruption" | "restart" | "exit" | "error" | RegExp;

type Incident = Readonly<{ kind: "corruption" | "restart" | "exit" | "error"; text: string }>;

/** Incidents that are kept for the report. Later ones are of the same failure. */
const incidentsMax = 20;
const lineBytesMax = 65_536;
const corruption = /corrupt|repair|damage|built again|different (?:data|hash)|hash mismatch/i;
/** These repeat a refusal that the client has received, and etcd logs them too. */
const rejections = /^(?:Health check error|rejecting promote learner)/;

/** A member that exits logs why, in these lines or at level fatal or panic. */
const reasonsForExit = /^(?:bootstrap failed|creating peer listener failed|discovery failed)/;

/**
 * Watches one member for what a healthy one never does: it reports corruption, repairs or restarts itself,
 * logs at error level, or exits. The test has to explain each of those by a fault that it injects.
 */
export class Incidents {
  readonly #explanations = new Set<Explanation>();
  #unexplained: Incident[] = [];
  #startLines = 0;

  /** Applies to earlier and later incidents. */
  explain(explanations: readonly Explanation[]): void {
    for (const explanation of explanations) this.#explanations.add(explanation);
    this.#unexplained = this.#unexplained.filter((incident) => !this.#isExplained(incident));
  }

  /** The test has started a new process. */
  started(): void {
    this.#startLines = 0;
  }

  /** The process has ended, and the test did not stop it. */
  exited(how: string): void {
    this.#add({ kind: "exit", text: `it exited by itself: ${how}` });
  }

  /** Returns a function that takes the chunks of one output stream. */
  reader(): (chunk: string) => void {
    let rest = "";
    return (chunk) => {
      const lines = (rest + chunk).split("\n");
      rest = (lines.pop() ?? "").slice(0, lineBytesMax);
      for (const line of lines) this.#read(line);
    };
  }

  /** Returns the unexplained incidents, and forgets them. */
  take(): string[] {
    return this.#unexplained.splice(0).map(({ kind, text }) => `${kind}: ${text.slice(0, 2000)}`);
  }

  #read(line: string): void {
    const [, level, caller = "", message = ""] = fieldsOf(line) ?? [];
    // A real etcd names its Go files, and is not under test.
    if (level === undefined || /\.go:\d+$/.test(caller)) return;
    const isError = level !== "debug" && level !== "info" && level !== "warn";
    if (message === "starting an etcd server" && ++this.#startLines > 1) this.#add({ kind: "restart", text: line });
    else if ((isError || level === "warn") && corruption.test(message)) this.#add({ kind: "corruption", text: line });
    else if (level === "fatal" || level === "panic" || (isError && reasonsForExit.test(message))) this.exited(line);
    else if (isError && !rejections.test(message)) this.#add({ kind: "error", text: line });
  }

  #add(incident: Incident): void {
    if (!this.#isExplained(incident) && this.#unexplained.length < incidentsMax) this.#unexplained.push(incident);
  }

  #isExplained({ kind, text }: Incident): boolean {
    // A repair restarts the member.
    const kinds = kind === "restart" ? [kind, "corruption"] : [kind];
    return [...this.#explanations].some((one) => (one instanceof RegExp ? one.test(text) : kinds.includes(one)));
  }
}

/** The level, the caller and the message of a line in either log format. */
function fieldsOf(line: string): RegExpExecArray | null {
  return (
    /^\{"level":"(\w+)",.*?"caller":"([^"]*)","msg":"((?:[^"\\]|\\.)*)"/.exec(line) ??
    /^\d{4}-\S+\t(\w+)\t(?:[^\t]*\t)??(\S+:\d+)\t([^\t]*)/.exec(line)
  );
}
