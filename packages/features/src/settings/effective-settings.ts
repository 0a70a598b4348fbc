import type { CoreView } from "@quorate/core";
import { ClusterSetting } from "@quorate/proto/internal";
import type { SettingsCatalog, SettingTexts } from "./catalog.js";

type Core = CoreView<"state" | "live">;

/** Keeps a member on its effective settings: the cluster's, or else its flags. */
export class EffectiveSettings {
  readonly #core: Core;
  readonly #catalog: SettingsCatalog;

  constructor(core: Core, catalog: SettingsCatalog) {
    this.#core = core;
    this.#catalog = catalog;
    let isStart = true;
    // At the start, this line explains a log that a cluster setting then silences.
    this.#log();
    core.state.namedValues.watch("setting", (names) => {
      if (names.length > 0) this.#apply(names);
      if (!isStart) this.#log();
    });
    isStart = false;
  }

  /** The cluster's settings, without those of a later release that this one cannot parse. */
  get ofCluster(): SettingTexts {
    const texts = [...this.#core.state.namedValues.all("setting")].map(([name, { value }]) => [name, value] as const);
    return new Map(
      texts.filter(
        ([name, text]) => this.#catalog.defaults.has(name) && typeof this.#catalog.parse(name, text) === "string",
      ),
    );
  }

  list(): ClusterSetting[] {
    const { ofCluster } = this;
    const { defaults, flags } = this.#catalog;
    return [...defaults].map(([name, defaultValue]) => {
      const stored = ofCluster.has(name) ? this.#core.state.namedValues.get("setting", name) : undefined;
      const local = { localValue: flags.get(name) ?? defaultValue, localSource: flags.has(name) ? "flag" : "default" };
      return ClusterSetting.create({
        name,
        value: stored?.value ?? local.localValue,
        source: stored === undefined ? local.localSource : "cluster",
        ...local,
        author: stored?.author ?? "",
        changedTimeUs: BigInt(stored?.changedAtMs ?? 0) * 1000n,
        missingFlag: this.#catalog.missingFlagOf(name) ?? "",
      });
    });
  }

  #apply(changed: readonly string[]): void {
    const { live, ports } = this.#core;
    const texts = new Map([...this.#catalog.flags, ...this.ofCluster]);
    const { quotaBytes, autoCompaction, backupRetention } = this.#catalog.resolve(texts);
    const hasChanged = (prefix: string): boolean => changed.some((name) => name.startsWith(prefix));
    if (hasChanged("quota-")) live.setQuota(quotaBytes, ports.clock.monotonicMs());
    if (hasChanged("auto-compaction-")) live.autoCompaction = autoCompaction;
    if (hasChanged("backup-retention-")) live.backupRetention = backupRetention;
    this.#catalog.apply(texts);
  }

  #log(): void {
    const fields = this.list().map(({ name, value, source }) => [name, `${value} (${source})`]);
    this.#core.ports.logger.info("effective settings and their sources", Object.fromEntries(fields));
  }
}
