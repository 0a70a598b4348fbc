import { expect, it, vi } from "vitest";
import { Background, killMembers } from "../src/index.js";

it("gives a command only the named variables, and reads what its children print after its exit", async () => {
  vi.stubEnv("INHERITED", "yes");
  const script = '(sleep 0.1; echo "[$INHERITED] [$GIVEN]" >&2) & exit 3';
  const command = new Background(["sh", "-c", script], { env: { GIVEN: "yes" } });
  await expect(command.printed("never")).rejects.toThrow("it ended with 3");
  expect(command.lines).toEqual(["[] [yes]"]);
});

it("kills a forgotten command with the members", async () => {
  const command = new Background(["sleep", "60"]);
  killMembers();
  expect(await command.ended).toBe("SIGKILL");
});
