import { describe, expect, it } from "vitest";
import { containerMemory } from "../src/system/container-memory.js";

describe("the limit", () => {
  const limitOf = (files: Record<string, string>): number =>
    containerMemory((path) => files[path], Infinity).limitBytes();
  const v2 = {
    "/proc/self/mountinfo": "30 25 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n",
    "/proc/self/cgroup": "0::/a/b\n",
    "/cg/a/b/memory.max": "max\n",
  };

  it("is infinite without a limit", () => expect([limitOf({}), limitOf(v2)]).toEqual([Infinity, Infinity]));

  it("takes the lowest memory.max or memory.high of the group and its ancestors", () => {
    expect(limitOf({ ...v2, "/cg/a/memory.max": "900\n" })).toBe(900);
    expect(limitOf({ ...v2, "/cg/a/memory.max": "900\n", "/cg/a/b/memory.high": "800\n" })).toBe(800);
  });

  it("reads v1 in a container, whose mount begins at its own group", () => {
    const v1 = {
      "/proc/self/mountinfo": "31 25 0:27 /docker/x /cg/memory ro - cgroup cgroup rw,memory\n",
      "/proc/self/cgroup": "5:cpu:/other\n4:memory:/docker/x\n0::/\n",
      "/cg/memory/memory.limit_in_bytes": "700\n",
    };
    expect(limitOf(v1)).toBe(700);
    expect(limitOf({ ...v1, "/cg/memory/memory.stat": "rss 1\nhierarchical_memory_limit 600\n" })).toBe(600);
  });
});

it.each([
  [
    "cgroup cgroup rw,memory",
    "4:memory:/a",
    "memory.limit_in_bytes",
    "total_rss 900\ntotal_active_anon 10\ntotal_inactive_anon 500\ntotal_shmem 10\n",
  ],
  ["cgroup2 cgroup2 rw", "0::/a", "memory.max", "anon 900\ninactive_anon 500\nactive_anon 10\nfile 300\nshmem 10\n"],
])("follows a resize and other processes: %s", (mount, group, limit, stat) => {
  const files = new Map([
    ["/proc/self/mountinfo", `30 25 0:26 / /cg rw - ${mount}\n`],
    ["/proc/self/cgroup", `${group}\n`],
    ["/cg/a/memory.stat", stat],
    ["/cg/a/cgroup.procs", "7\n"],
  ]);
  const container = containerMemory((path) => files.get(path), 9000);
  const after = (path: string, text?: string) => {
    if (text === undefined) files.delete(path);
    else files.set(path, text);
    return [container.limitBytes(), container.availableBytes(400)];
  };
  expect(after(`/cg/${limit}`, "5000\n")).toEqual([5000, Infinity]);
  expect(after(`/cg/a/${limit}`, "1000\n")).toEqual([1000, 990]);
  expect(after("/cg/a/cgroup.procs", "7\n8\n")).toEqual([1000, 890]);
  expect(after(`/cg/a/${limit}`, "2000\n")).toEqual([2000, 1890]);
  expect(after(`/cg/a/${limit}`)).toEqual([2000, 1890]); // A failed read lifts no limit.
});

it.each([
  ["cgroup cgroup rw,memory", "4:memory:/a", "total_cache 900\ntotal_unevictable 1\n", 320],
  [
    "cgroup2 cgroup2 rw",
    "0::/a",
    "file 900\nkernel 700\npagetables 50\nsock 20\nunevictable 1\nslab_reclaimable 400\n",
    320,
  ],
  ["cgroup2 cgroup2 rw", "0::/a", "kernel_stack 1\npagetables 20\nslab_reclaimable 400\nslab_unreclaimable 300\n", 321],
])("counts what the kernel charges beside the processes: %s, %s, %j", (mount, group, stat, expected) => {
  const files = new Map([
    ["/proc/self/mountinfo", `30 25 0:26 / /cg rw - ${mount}\n`],
    ["/proc/self/cgroup", `${group}\n`],
    ["/cg/a/memory.stat", stat],
    ["/cg/a/memory.kmem.usage_in_bytes", "300\n"],
    ["/cg/a/memory.kmem.tcp.usage_in_bytes", "20\n"],
  ]);
  expect(containerMemory((path) => files.get(path), 9000).overheadBytes()).toBe(expected);
});

describe.each([
  ["cgroup cgroup rw,memory", "4:memory:/a", "memory.limit_in_bytes", "total_"],
  ["cgroup2 cgroup2 rw", "0::/a", "memory.max", ""],
])("files in memory (%s)", (mount, group, limit, prefix) => {
  // A process has 100 bytes, and a file has 300. Each row is where Linux reports that file.
  it.each([
    ["tmpfs", { inactive_anon: 400, shmem: 300, unevictable: 0 }],
    ["tmpfs with noswap", { inactive_anon: 100, shmem: 300, unevictable: 300 }],
    ["ramfs", { inactive_anon: 100, shmem: 0, unevictable: 300 }],
  ])("count once on %s, with and without another process", (_, stat) => {
    const lines = Object.entries(stat).map(([name, bytes]) => `${prefix}${name} ${bytes}\n`);
    for (const processes of ["7\n", "7\n8\n"]) {
      const files = new Map([
        ["/proc/self/mountinfo", `30 25 0:26 / /cg rw - ${mount}\n`],
        ["/proc/self/cgroup", `${group}\n`],
        [`/cg/a/${limit}`, "1000\n"],
        ["/cg/a/memory.stat", lines.join("")],
        ["/cg/a/cgroup.procs", processes],
      ]);
      const container = containerMemory((path) => files.get(path), 9000);
      expect([container.availableBytes(100), container.overheadBytes()]).toEqual([700, 0]);
    }
  });
});

it("does not count a large kernel cache in cgroup v1", () => {
  const files = new Map([
    ["/proc/self/mountinfo", "30 25 0:26 / /cg rw - cgroup cgroup rw,memory\n"],
    ["/proc/self/cgroup", "4:memory:/a\n"],
    ["/cg/a/memory.kmem.usage_in_bytes", `${170 * 2 ** 20}\n`],
  ]);
  expect(containerMemory((path) => files.get(path)).overheadBytes()).toBe(8 * 2 ** 20);
});
