import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ownMemory } from "../../src/ports/spare-memory.js";

describe("ownMemory", () => {
  it("has figures when the system does not tell the resident size", () => {
    const failing = vi.spyOn(process, "memoryUsage").mockImplementation(() => {
      throw new Error("ENOENT: no such file or directory, uv_resident_set_memory");
    });
    onTestFinished(() => failing.mockRestore());
    const memory = ownMemory(() => {});
    expect(memory.usedBytes()).toBeGreaterThan(0);
    expect(memory.bufferBytes()).toBeGreaterThan(0);
  });
});
