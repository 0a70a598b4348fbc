const collator = new Intl.Collator("en", { numeric: true });

/** Orders members by name, with m2 before m10. Members that have not started have no name, and come last. */
export function byName({ name: a = "" }: { name?: string }, { name: b = "" }: { name?: string }): number {
  return Number(a === "") - Number(b === "") || collator.compare(a, b);
}
