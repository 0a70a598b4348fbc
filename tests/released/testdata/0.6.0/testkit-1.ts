import { SimulatedClock, SimulatedDisk, SimulatedRandom } from "@quorate/testkit";

const clock = new SimulatedClock();
const disk = new SimulatedDisk({}, { clock, random: new SimulatedRandom(5) });
const file = disk.open("/file", "create");
disk.syncDirectory("/");
file.write(0, [new TextEncoder().encode("safe")]);
file.sync(() => {});
await clock.advance(1);
file.write(4, [new TextEncoder().encode(" and not safe")]);
disk.crash();
console.log(new TextDecoder().decode(disk.contents("/file")).startsWith("safe"));
