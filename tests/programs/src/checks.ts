/** Runs named checks one after the other, prints how each went, and counts them. */
export class Checks {
  #passed = 0;
  #failed = 0;

  /** Runs one check. A failure is printed and counted, and the next check runs. @returns whether it passed */
  async check(name: string, run: () => Promise<void>): Promise<boolean> {
    const startMs = performance.now();
    try {
      await run();
      this.#passed++;
      console.log(`ok ${name} (${((performance.now() - startMs) / 1000).toFixed(1)} s)`);
      return true;
    } catch (error) {
      this.#failed++;
      console.log(`FAILED ${name}: ${error instanceof Error ? error.message : error}`);
      return false;
    }
  }

  /** Prints the closing line that `.ci/run` counts, and sets the exit code. */
  finish(): void {
    console.log(`${this.#passed} passed, ${this.#failed} failed, 0 skipped`);
    process.exitCode = this.#failed === 0 ? 0 : 1;
  }
}

/** Says what is not installed, in the words that `.ci/run` counts. */
export function skip(missing: string, checks: number): void {
  console.log(`SKIPPED: ${missing} is not installed`);
  console.log(`0 passed, 0 failed, ${checks} skipped`);
}
