// A model of a cloud's network volume: ext4 on a loop device, whose requests `device.ts` rations.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { VolumeLimits } from "./ration.ts";

const run = (program: string, ...words: string[]): string => execFileSync(program, words, { encoding: "utf8" }).trim();

export class Volume {
  readonly #directory: string;
  readonly #device: string;
  /** Commands that take down what has been set up. */
  readonly #undo: [program: string, ...words: string[]][] = [];

  /** Mounts an empty volume. What is written to it takes memory. @throws without root, /dev/fuse or a free loop device. */
  constructor(directory: string, limits: VolumeLimits) {
    this.#directory = directory;
    const image = `${directory}.image`;
    try {
      this.#serve(image, limits);
      this.#device = run("losetup", "--find", "--show", "--direct-io=on", image);
      this.#undo.unshift(["losetup", "--detach", this.#device]);
      run("blockdev", "--setra", "256", this.#device); // in sectors: the default of a real disk
      // Nothing is left for the kernel to initialize during a measurement. The journal reads as zeros already.
      run(
        "mkfs.ext4",
        "-q",
        "-T",
        "largefile4",
        "-E",
        "nodiscard,lazy_itable_init=0,lazy_journal_init=1",
        this.#device,
      );
      mkdirSync(directory, { recursive: true });
      run("mount", this.#device, directory);
      this.#undo.unshift(["umount", "--lazy", directory]);
      rmdirSync(join(directory, "lost+found"));
    } catch (cause) {
      this.remove();
      throw new Error("cannot set up the volume, which needs root, /dev/fuse, a free loop device and mkfs.ext4", {
        cause,
      });
    }
  }

  /** Requests that the device has completed. Only differences mean something. */
  operations(): Readonly<{ reads: number; writes: number }> {
    const fields = readFileSync(`/sys/block/${basename(this.#device)}/stat`, "utf8")
      .trim()
      .split(/\s+/);
    return { reads: Number(fields[0]), writes: Number(fields[4]) };
  }

  /** Empties its page cache, as a reboot does. No file may be open. */
  remount(): void {
    run("umount", this.#directory);
    run("mount", this.#device, this.#directory);
  }

  remove(): void {
    for (const [program, ...words] of this.#undo.splice(0)) spawnSync(program, words, { stdio: "inherit" });
  }

  #serve(image: string, limits: VolumeLimits): void {
    writeFileSync(image, "");
    const channel = openSync("/dev/fuse", "r+");
    try {
      const stdio = ["ignore" as const, "ignore" as const, "inherit" as const, channel];
      const options = "fd=3,rootmode=100600,user_id=0,group_id=0";
      execFileSync("mount", ["--internal-only", "-t", "fuse", "-o", options, "volume", image], { stdio });
      this.#undo.unshift(["umount", "--lazy", image]);
      // A real volume does not wait for this machine's CPUs. Detached, it outlives Ctrl-C until it is unmounted.
      const words = ["-n", "-10", process.execPath, join(import.meta.dirname, "device.ts"), JSON.stringify(limits)];
      spawn("nice", words, { stdio, detached: true }).unref();
    } finally {
      closeSync(channel);
    }
  }
}
