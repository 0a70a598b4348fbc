import { badArguments } from "../commands/message-forms.js";

/** The minor number in the value of `--etcd-version`: 5 for `3.5`. @throws CommandFailure */
export function parseEtcdVersion(value: string): number {
  const minor = /^3\.([4-7])(?:\.\d+)?$/.exec(value)?.[1];
  if (minor !== undefined) return Number(minor);
  throw badArguments(`--etcd-version must be 3.4, 3.5, 3.6 or 3.7, got ${JSON.stringify(value)}`);
}
