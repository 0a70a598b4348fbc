// What the marker files hold in the decision tables.

export const snapshot = { digest: "aaaa", revision: 7 };
export const generation = "111111111111";

const line = (record: object): string => `${JSON.stringify(record)}\n`;

export const originFiles = {
  none: undefined,
  imported: line({}),
  "imported-served": line({ unverified: [] }),
  restored: line({ snapshot, restoredIndex: 3 }),
  served: line({ snapshot, restoredIndex: 3, generation, unverified: [] }),
  "served-without-generation": line({ snapshot, restoredIndex: 3, unverified: [] }),
  inherited: line({ snapshot, unverified: [] }),
  mixed: line({ snapshot, restoredIndex: 3, isMixed: true }),
  unreadable: "{",
};
export const logOriginFiles = { none: undefined, other: line({ snapshot: { digest: "bbbb", revision: 9 } }) };
export const generationFiles = { none: undefined, recorded: `${generation}\n` };
export const emptyFiles = { no: undefined, yes: "" };
