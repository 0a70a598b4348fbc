import type { MemberId } from "@quorate/common";
import type { ScriptRunner } from "@quorate/testkit";
import { timingOf } from "../../../src/availability/timing.js";
import { ServiceLevel } from "../../../src/contract/service-level.js";
import { Member, noUsage, type World } from "./member.js";
import { Agenda, Wire } from "./network.js";

type Options = ReadonlyMap<string, string>;
const levelNames = Object.keys(ServiceLevel);

/**
 * Drives one machine for each member. WHO is a member's number, or `*` for all. Times are in milliseconds.
 *
 *     start N [masking=off] [pre-vote=off] [election=MS] [slow-disk] [tick-advance] [0.4=WHO] [0.5=WHO]
 *     elect WHO [transfer]      makes a member the leader
 *     elections off|on          while off, transfers and campaigns fail
 *     load BYTES                the leader appends an entry of this size with each tick; 1000 at first
 *     link WHO WHO [one-way] [cut] [delay=MS] [stall=MS every=MS] [bytes-max=N] [bytes-per-second=N]
 *     disk WHO [log-stalled] [database-stalled] [full] [sync=MS] [applies-every=TICKS]
 *     cpu WHO [limit] [throttled] [often-throttled] [pause=MS every=MS]
 *             [uses=MS] [active=MS] [queued=MS] [reads=BLOCKS]     these four with each tick
 *     witness WHO [alone]       there is a witness, whose record names both voters or only this one
 *     kill WHO                  its process ends, and its port refuses connections
 *     show WHO [service] [stall] [links]     which changes `run` prints besides actions; at first `show * service`
 *     run MS [quietly]          prints what happens, with the time since this command
 *     successor WHO             who would lead if this member stopped
 *     probes MS                 counts the probes that each member sends in this time
 *
 * `link`, `disk` and `cpu` replace the earlier fault, so without options they heal it.
 */
export class MachineRunner implements ScriptRunner {
  readonly #agenda = new Agenda();
  readonly #members: Member[] = [];
  readonly #wires = new Map<number, Wire>();
  readonly #shown = new Map<Member, Options>();
  readonly #last = new Map<string, string>();
  #lines: string[] = [];
  #sinceMs = 0;
  readonly #world = {
    agenda: this.#agenda,
    members: this.#members,
    entryBytes: 1000,
    elects: true as boolean,
    wire: (from: Member, to: Member, isBypass = false): Wire => {
      const key = (100 * Number(from.id) + Number(to.id)) * (isBypass ? -1 : 1);
      if (!this.#wires.has(key)) this.#wires.set(key, new Wire(this.#agenda));
      return this.#wires.get(key) as Wire;
    },
    say: (member: Member, text: string): void => {
      this.#lines.push(`${String(Math.round(this.#agenda.nowMs - this.#sinceMs)).padStart(6)} m${member.id} ${text}`);
    },
  } satisfies World;

  execute(line: string): string {
    const [command, first = "", ...words] = line.split(" ");
    const options: Options = new Map(words.map((word) => [word.split("=")[0] ?? "", word.split("=")[1] ?? ""]));
    this.#lines = [];
    this.#sinceMs = this.#agenda.nowMs;
    if (command === "start") this.#start(Number(first), options);
    else if (command === "elections") this.#world.elects = first === "on";
    else if (command === "load") this.#world.entryBytes = Number(first);
    else if (command === "run") this.#run(Number(first));
    else if (command === "probes") return this.#countProbes(Number(first));
    else if (command === "link") this.#impair(first, words[0] ?? "", options);
    else for (const member of this.#named(first)) this.#change(member, command, options);
    return options.has("quietly") || command === "elect" ? "" : this.#lines.join("\n");
  }

  #named(who: string): Member[] {
    const members = this.#members.filter(({ id }) => who === "*" || who.split(",").includes(`${id}`));
    if (members.length === 0) throw new Error(`no member "${who}"`);
    return members;
  }

  #start(count: number, options: Options): void {
    const raft = { heartbeatMs: 100, electionTicks: Number(options.get("election") ?? 1000) / 100 };
    for (let id = 1; id <= count; id++) {
      const settings = {
        self: BigInt(id) as MemberId,
        timing: timingOf({ raft, limits: { requestTimeoutMs: 7000 } } as Parameters<typeof timingOf>[0]),
        isMasking: options.get("masking") !== "off",
        isPreVoteOn: options.get("pre-vote") !== "off",
        advancesFirstElection: options.has("tick-advance"),
        transfersFromSlowDisk: options.has("slow-disk"),
      };
      const member = new Member(settings, this.#world);
      member.release = ["0.4", "0.5"].find((release) => options.get(release)?.split(",").includes(`${id}`));
      this.#members.push(member);
      this.#shown.set(member, new Map([["service", ""]]));
    }
    for (const member of this.#members) member.start();
  }

  #impair(from: string, to: string, options: Options): void {
    const fault = {
      isCut: options.has("cut"),
      ...numbersOf(options, { delayMs: "delay", stallMs: "stall", everyMs: "every" }),
      ...numbersOf(options, { bytesMax: "bytes-max", bytesPerSecond: "bytes-per-second" }),
    };
    for (const one of this.#named(from))
      for (const other of this.#named(to))
        for (const isBypass of [false, true]) {
          this.#world.wire(one, other, isBypass).impair(fault);
          if (!options.has("one-way")) this.#world.wire(other, one, isBypass).impair(fault);
        }
  }

  #change(member: Member, command: string | undefined, options: Options): void {
    const has = (name: string): boolean => options.has(name);
    if (command === "elect") member.lead({ isTransfer: has("transfer") });
    else if (command === "show") this.#shown.set(member, options);
    else if (command === "successor") this.#lines.push(`${member.machine.successor(member.facts()) ?? "none"}`);
    else if (command === "witness") member.witness = { namesOnlySelf: has("alone") };
    else if (command === "disk") {
      const stalls = { isLogStalled: has("log-stalled"), isDatabaseStalled: has("database-stalled") };
      const speed = numbersOf(options, { syncMs: "sync", appliesEvery: "applies-every" });
      member.disk = { ...stalls, isFull: has("full"), syncMs: 1, appliesEvery: 1, ...speed };
    } else if (command === "cpu") {
      const [isThrottled, isOftenThrottled] = [has("throttled"), has("often-throttled")];
      const wasThrottled = isThrottled || isOftenThrottled;
      member.cpu = { hasLimit: has("limit") || wasThrottled, isThrottled, wasThrottled, isOftenThrottled };
      const usage = numbersOf(options, { cpuMs: "uses", activeMs: "active", queuedMs: "queued", blocksRead: "reads" });
      member.usagePerTick = { ...noUsage, ...usage };
      const rhythm = numbersOf(options, { forMs: "pause", everyMs: "every" });
      member.pauses = { fromMs: this.#agenda.nowMs, forMs: 0, everyMs: Number.MAX_SAFE_INTEGER, ...rhythm };
    } else if (command === "kill") {
      member.isDown = true;
      const refused = (peer: Member): void => peer.machine.connectionRefused(member.id, peer.facts());
      for (const peer of this.#members) this.#agenda.at(this.#agenda.nowMs + 5, () => peer.enter(() => refused(peer)));
    } else throw new Error(`no command "${command}"`);
  }

  #run(forMs: number): void {
    const stepMs = forMs > 100_000 ? 1000 : 10;
    for (let ms = 0; ms < forMs; ms += stepMs) {
      this.#agenda.advance(stepMs);
      for (const member of this.#members) this.#sayChanges(member);
    }
  }

  #sayChanges(member: Member): void {
    const { service, stall, hidesLeader, peers } = member.machine;
    const tell = (topic: string, subject: string, text: string): void => {
      const key = `${member.id} ${subject}`;
      const isNew = (this.#last.get(key) ?? text) !== text;
      this.#last.set(key, text);
      if (isNew && this.#shown.get(member)?.has(topic) === true) this.#world.say(member, `${subject} ${text}`);
    };
    const cause = service.cause === "none" ? "" : `: ${service.cause}`;
    tell("service", "is", `${levelNames[service.level]}${cause}`);
    tell("service", "streams that require a leader", service.endsLeaderStreams ? "end" : "stay");
    tell("stall", "stall:", `${stall.cause ?? "none"}${hidesLeader ? ", hides its leader" : ""}`);
    if (this.#shown.get(member)?.has("links") !== true) return;
    for (const { id, grade, state } of peers) tell("links", `link to ${id}:`, `grade ${grade}, state ${state}`);
  }

  #countProbes(forMs: number): string {
    const counts = new Map<MemberId, number>();
    for (const { machine } of this.#members) {
      const reported = machine.links.reported.bind(machine.links);
      machine.links.reported = (from, report, nowMs) => {
        if (report.wantsReply) counts.set(from, 1 + (counts.get(from) ?? 0));
        reported(from, report, nowMs);
      };
    }
    this.#agenda.advance(forMs);
    return this.#members.map(({ id }) => `m${id}=${counts.get(id) ?? 0}`).join(" ");
  }
}

/** The options that are given, under other names. */
function numbersOf<Key extends string>(options: Options, names: Record<Key, string>): { [Name in Key]?: number } {
  const given = Object.entries<string>(names).filter(([, name]) => options.has(name));
  return Object.fromEntries(given.map(([key, name]) => [key, Number(options.get(name))])) as Record<Key, number>;
}
