// The section of bench/RESULTS.md about the rules and runtime settings. Each figure needs a modified build, so it is written by hand.

export const rulesText = `## What each rule gains

Each row compares a build without the rule with one that has it, on two AMD EPYC cores on 2026-12-30. Unless stated, figures are ratios from \`node bench/builds.ts\` with one member and the named load.
Identical builds usually differed by up to 0.1 in throughput, CPU time and memory, sometimes by 0.25, and by up to 0.35 in p99.

| stays | without it |
| --- | --- |
| fair scheduling | see [beside a noisy client](../docs/performance.md#beside-a-noisy-client) |
| an occasional small write passes the queue | \`bench neighbors\`, \`large-puts\`, two runs: the victim's p99 is 520 and 601 ms instead of 77 and 82 |
| queued writes leave part of the write buffer free | the same: 609 and 661 ms |
| the window grows while writes are overdue | in the model of \`write-queue.test.ts\`, with syncs of 100 ms, a burst of 2,000 writes takes 11.3 s, which exceeds the request timeout |
| a wider window while all writers are equally heavy | \`many\`: throughput 0.84, and 0.91 with three members |
| \`--no-allocation-site-pretenuring\` | \`many\`: throughput 0.90 and CPU time 1.16, and about the same with three members |
| a limit on the threads of copies and scrubs | with 128 MiB and 4,000 records of 14 kB, a snapshot beside a scrub or another snapshot gets the member killed, in five runs of five |
| a minor collection and a trim before a collection in steps | three members with 128 MiB under 100m: a snapshot of 2,000 records of 14 kB caused an election in four runs of five, instead of none of three |
| \`--heap-growing-percent\` | \`sustained\`: peak memory 1.48 |
| \`MALLOC_ARENA_MAX=1\` | \`sustained\`: peak memory 1.14 |
| \`--scavenger-max-new-space-capacity-mb\` | \`huge\`: peak memory 1.21, throughput 0.73 |
| \`--external-memory-accounted-in-global-limit\` | \`large\` and \`huge\`: CPU time 1.25 and 1.22 |
| \`--v8-pool-size\`, \`--max-semi-space-size\` | no difference beyond the noise. They stay as the bounds that the CPU and memory limits rely on |

These were measured on two Intel Xeon cores at 2 GHz. The first row has 200 writes a second beside lists and snapshots of 14 kB pods on a modelled cloud volume.

| stays | without it |
| --- | --- |
| \`SCHED_BATCH\` for background threads | write p99 is 46 ms instead of 36, with the policy alternating every 250 ms in one member. A lower priority gives 31 ms |
| probes and scrapes bypass Fetch | with \`--memory-limit=128MiB\`, three idle members probed at \`/livez/serializable_read\`, which uses Fetch, hold 67.9 to 68.6 MiB after 80 s; three probed at \`/livez\` hold 63.4 to 63.9 |
| a second reader thread on two cores | a list of 150,000 pods takes 1.2 times as long, cached or not, and the median put beside it half as long (two alternating runs of each) |
| early optimization with spare cores | \`single\` and \`many\`, on a new member: throughput 0.85 and 0.78 |
| late optimization under limits | one run of \`control-plane --scenario small --seconds 60 --peer\`: CPU time 1.31 when idle, and 1.12 with churn |
| young generations do not grow, and heaps less, under a light load | the same, with churn: 110 MiB instead of 105, but waits of 4.5 ms instead of 10.4 |
| TurboFan yields saturated CPUs | three new members with 2,000 puts in flight for 8 s: V8's helpers take 7.3 CPU seconds instead of 4.3, and throughput is 0.66 (one run of 0.4.0 between three with the rule) |
| compilers and collections wait between long pauses | \`gray-failures --scenarios follower-starved --fault 14s\`: the member's own client loses 10.5 s instead of 7.7, and 6 requests fail instead of none (medians of three) |
| Maglev has one thread, and waits for 400 calls | that flood's first 3 s, without TurboFan: with two threads and 100 calls, another client's p99 is 430 ms instead of 191 (medians of five) |
| Maglev, V8's faster compiler, starts ten times later below 200m | three new members under 100m, with 2,000 writes in 20 s: 258 writes time out instead of none |
| collections run in steps below 500m | \`tests/system/cpu-limit.ts 100m\`: a snapshot caused an election in one of two runs, instead of none of three |
| no TurboFan below 192 MiB | \`control-plane --scenario tiny\`: the memory guard stops the member for 3 to 5 s during the set-up, in three runs of three |
| no reader threads for a small store, a young generation that shrinks, and 2 MiB of replicated log instead of 8 | \`control-plane --scenario three\`: the idle peak was 31 MiB higher, in one run of each with phases of different lengths |

After [three changes of design](../contributing/decisions/0014-bundled-daemon.md), **a start falls short of the goal, half the CPU time of 0.5.0.**
These are ratios to 0.5.0 from \`pnpm bench start\`, on two busy cores, as medians of five simultaneous starts:

| empty member | CPU time until the first write | until a second later | anonymous memory then |
| --- | --- | --- | --- |
| single executable, \`--no-cache\` | 0.81 (510 ms) | 0.74 (560 ms) | 1.04 |
| \`bin/quorate\`, with its cache | 0.84 (500 ms) | 0.74 (540 ms) | 1.07 |

The first figure includes the store thread, which 0.5.0 starts after that write. After 72 idle seconds, memory was within 2% of 0.5.0's in one run.

Relabelling the cached code (\`code-flags-hash.ts\`) has most of the gain when a member has its cache, which V8 would otherwise reject. These are the CPU times of an empty member
until its first write, as medians of nine simultaneous starts of three patched copies of the bundle, on two overloaded cores on 2027-01-05:

| \`bin/quorate\` | as it is | without relabelling | without cached code and early threads |
| --- | --- | --- | --- |
| with its cache | 840 ms | 1,120 ms | 1,230 ms |
| without it | 1,150 ms | 1,140 ms | 1,320 ms |`;
