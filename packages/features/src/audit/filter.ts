import type { MemberState } from "@quorate/state-machine";
import { type AuditedRange, overlaps } from "./key-ranges.js";
import type { RequestFacts } from "./methods.js";

/** The cluster settings that narrow the audit log. Each is a list with commas. */
const names = { prefixes: "audit-log-prefixes", excludedUsers: "audit-log-exclude-users" } as const;
/** Limited, because each range of each request is compared with each prefix. */
const itemsMax = 64;

/** The settings, with the checks that `config set` runs. */
export const auditSettings = Object.values(names).map((name) => ({
  name,
  check(text: string): string | undefined {
    const { length } = itemsOf(text);
    return length === 0 || length > itemsMax ? `expected 1 to ${itemsMax} items, separated by commas` : undefined;
  },
}));

/** Decides which requests get a line. Without the settings, all do. */
export class AuditFilter {
  /** One character for each byte, as in `AuditedRange`. */
  #prefixes: readonly string[] = [];
  #excludedUsers: ReadonlySet<string | undefined> = new Set();

  constructor(values: Pick<MemberState["namedValues"], "get" | "watch">) {
    const list = (name: string): string[] => itemsOf(values.get("setting", name)?.value ?? "");
    values.watch("setting", () => {
      this.#prefixes = list(names.prefixes).map((prefix) => Buffer.from(prefix).toString("latin1"));
      this.#excludedUsers = new Set(list(names.excludedUsers));
    });
  }

  /** @param user undefined unless the caller has proved who it is. */
  admits({ narrowedBy, read = [], write = [] }: RequestFacts, user: string | undefined): boolean {
    if (narrowedBy === "never") return true;
    if (this.#excludedUsers.has(user)) return false;
    if (narrowedBy === "users" || this.#prefixes.length === 0) return true;
    return read.some(this.#isAudited) || write.some(this.#isAudited);
  }

  readonly #isAudited = (range: AuditedRange): boolean => this.#prefixes.some((prefix) => overlaps(range, prefix));
}

/** People type a space after a comma. A prefix with it would silently match nothing. */
function itemsOf(list: string): string[] {
  return list
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}
