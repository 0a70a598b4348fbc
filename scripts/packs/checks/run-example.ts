// Runs one program of the manual.
import { spawn } from "node:child_process";

/** An example that serves until it is stopped has done its work when it has said so. */
const lastWords = /^serving$/m;
const exampleMs = 60_000;

/** @returns its standard output. @throws when it prints nothing, ends with a failure or does not end. */
export function runExample(cwd: string, file: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [file], { cwd, timeout: exampleMs, killSignal: "SIGKILL" });
    let output = "";
    let errors = "";
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk;
      if (lastWords.test(output)) child.kill();
    });
    child.stderr.on("data", (chunk: Buffer) => {
      errors += chunk;
    });
    child.on("error", reject);
    child.on("close", (code, signal) => {
      if ((code === 0 || lastWords.test(output)) && output !== "") resolve(output);
      else reject(new Error(`${file} ended with ${code ?? signal}, having printed: ${output}${errors}`));
    });
  });
}
