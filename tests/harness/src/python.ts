import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const version = readFileSync(join(import.meta.dirname, "../../../.python-version"), "utf8").trim();

/** The command of the Python that the project requires. A system's `python3` is often older. */
export const pythonCommand = `python${version}`;

/** Whether `directory` is a virtual environment of that Python. One from an older Python must be created again. */
export const isPythonEnvironment = (directory: string): boolean => existsSync(join(directory, "bin", pythonCommand));
