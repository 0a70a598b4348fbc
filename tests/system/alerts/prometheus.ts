// A real Prometheus with the shipped rules. Only their durations are shortened, so that minutes pass in seconds.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Background, findFreePort, until } from "@quorate/tests-harness";

/** A machine that needs more than ten seconds to restart a member needs a smaller factor. */
const speedup = Number(process.env.ALERTS_SPEEDUP ?? 20);
const unitMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** The real time that stands for so many minutes of the rules. */
export const minutesMs = (minutes: number): number => Math.round((minutes * 60_000) / speedup);

function shortenedRules(): string {
  return readFileSync(new URL("../../../contrib/prometheus/alerts.yml", import.meta.url), "utf8")
    .replace(
      /(\[|offset |for: )(\d+)([smhd])\b/g,
      (_, before, count, unit) => `${before}${Math.round((count * (unitMs[unit] ?? 0)) / speedup)}ms`,
    )
    .replaceAll("* 3600", `* ${3600 / speedup}`);
}

export type Alert = Readonly<{ labels: Record<string, string>; annotations: Record<string, string>; state: string }>;
type Rule = Readonly<{ name: string; health: string; lastError?: string; alerts: readonly Alert[] }>;

export class Prometheus implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "quorate-prometheus-"));
  readonly #address: string;
  readonly #process: Background;

  private constructor(job: string, targets: readonly string[], port: number) {
    const interval = `${minutesMs(0.5)}ms`;
    const scrape = { job_name: job, params: { quorate: [""] }, file_sd_configs: [{ files: ["targets.json"] }] };
    const config = {
      global: { scrape_interval: interval, scrape_timeout: interval, evaluation_interval: interval },
      rule_files: ["alerts.yml"],
      scrape_configs: [scrape],
    };
    writeFileSync(join(this.#directory, "prometheus.yml"), JSON.stringify(config));
    writeFileSync(join(this.#directory, "alerts.yml"), shortenedRules());
    this.setTargets(targets);
    this.#address = `127.0.0.1:${port}`;
    const flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", `--web.listen-address=${this.#address}`];
    this.#process = new Background(["prometheus", ...flags], { cwd: this.#directory });
  }

  /** Resolves when it has tried each target. */
  static async start(job: string, targets: readonly string[]): Promise<Prometheus> {
    const prometheus = new Prometheus(job, targets, await findFreePort());
    await until(
      () => `the first scrapes\n${prometheus.#process.log}`,
      async () => (await prometheus.#query("up")).length === targets.length,
    );
    return prometheus;
  }

  setTargets(targets: readonly string[]): void {
    writeFileSync(join(this.#directory, "targets.json"), JSON.stringify([{ targets }]));
  }

  /** @throws if a rule cannot be evaluated. */
  async firing(): Promise<Alert[]> {
    const rules = (await this.#get<{ groups: { rules: Rule[] }[] }>("rules")).groups.flatMap((group) => group.rules);
    const broken = rules.find(({ health }) => health === "err");
    if (broken !== undefined) throw new Error(`${broken.name}: ${broken.lastError}`);
    return rules.flatMap(({ alerts }) => alerts).filter(({ state }) => state === "firing");
  }

  /** The name of each alert that has fired so far, once for each of its sets of labels. */
  async everFired(): Promise<string[]> {
    const series = await this.#query('count_over_time(ALERTS{alertstate="firing"}[1h])');
    return series.map(({ metric }) => metric.alertname ?? "").sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop("SIGKILL");
    rmSync(this.#directory, { recursive: true });
  }

  async #query(query: string): Promise<{ metric: Record<string, string> }[]> {
    type Vector = { result: { metric: Record<string, string> }[] };
    return (await this.#get<Vector>(`query?${new URLSearchParams({ query })}`)).result;
  }

  async #get<Data>(path: string): Promise<Data> {
    const response = await fetch(`http://${this.#address}/api/v1/${path}`);
    if (!response.ok) throw new Error(await response.text());
    return ((await response.json()) as { data: Data }).data;
  }
}
