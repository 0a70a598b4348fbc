// The benchmark rows that etcd's official Go client drives: each load on one and three members, first fresh and then warm.

export interface Load {
  id: string;
  name: string;
  /** Flags of the program in tests/compat/go/bench. */
  flags: Record<string, number>;
  /** Writes per second of `--seconds`. Both sides get the same number, so that they store the same data. */
  writes: number;
}

export interface GoRow {
  stage: string;
  id: string;
  name: string;
  unit: string;
  better: "more" | "less";
  members: number;
  load?: Load;
}

const loads: Load[] = [
  {
    id: "single",
    name: "one client, 256 B puts",
    flags: {},
    writes: 1500,
  },
  {
    id: "quiet",
    name: "200 puts/s of 2 kB, 10 clients",
    flags: { clients: 10, connections: 10, value: 2048, rate: 200 },
    writes: 750,
  },
  { id: "many", name: "1,000 clients on 100 connections", flags: { clients: 1000, connections: 100 }, writes: 15_000 },
  {
    id: "txn",
    name: "transactions of 16 puts, 100 clients",
    flags: { clients: 100, connections: 10, puts: 16 },
    writes: 2000,
  },
  {
    id: "large",
    name: "8 kB values, 100 clients",
    flags: { clients: 100, connections: 10, value: 8192 },
    writes: 3000,
  },
];

const watch: Load = {
  id: "watch",
  name: "put to watch event, beside 2 clients that read 10,000 keys each",
  flags: { clients: 10, rate: 200, readers: 2 },
  writes: 300,
};

function rowsOf(members: number): GoRow[] {
  const stage = `go-${members}`;
  const size = members === 1 ? "1 member" : `${members} members`;
  const row = (state: string, load: Load): GoRow => {
    const name = `${size}, ${state}: ${load.name}`;
    return { stage, id: `${stage}-${state}-${load.id}`, name, unit: "1/s", better: "more", members, load };
  };
  return [
    ...loads.map((load) => row("fresh", load)),
    { stage, id: `${stage}-memory`, name: `${size}: peak anonymous memory`, unit: "MB", better: "less", members },
    ...[...loads, watch].map((load) => row("warm", load)),
  ];
}

export const goRows: GoRow[] = [...rowsOf(1), ...rowsOf(3)];

export const isGoRow = ({ id }: { id: string }): boolean => id.startsWith("go-");
