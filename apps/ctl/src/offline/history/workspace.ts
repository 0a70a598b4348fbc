import type { KeySelection } from "../../commands/history/key-selection.js";
import type { Progress } from "../../output/progress.js";

/** What a command that reads a backup provides for as long as it runs. */
export interface Workspace {
  readonly selection: KeySelection;
  readonly progress: Progress;
  /** Creates an empty directory, which is removed at the end of the command. */
  newDirectory(): string;
  /** Calls `close` at the end of the command, before the directories are removed. */
  defer(close: () => Promise<void>): void;
  warn(line: string): void;
  /** Long loops call this regularly. @throws CommandFailure after a signal. */
  throwIfInterrupted(): Promise<void>;
}
