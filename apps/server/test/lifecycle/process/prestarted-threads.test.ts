import { once } from "node:events";
import { MessageChannel, Worker } from "node:worker_threads";
import { describe, expect, it, onTestFinished } from "vitest";
import { PrestartedThreads } from "../../../src/lifecycle/process/prestarted-threads.js";

const built = new URL("../../../dist/lifecycle/process/prestarted-threads.js", import.meta.url);
const programs: Readonly<Record<string, string>> = {
  echo: `import(${JSON.stringify(built.href)}).then(({ awaitData }) => {
    const { port, text } = awaitData(process.getBuiltinModule("node:worker_threads").workerData);
    port.postMessage(text);
  });`,
  broken: 'throw new Error("broken");',
};
const options = { name: "echo", resourceLimits: { maxYoungGenerationSizeMb: 3 } };

function open() {
  const workers: Worker[] = [];
  onTestFinished(async () => void (await Promise.all(workers.map((worker) => worker.terminate()))));
  const early = new PrestartedThreads((file, given) => {
    const program = programs[file];
    if (program === undefined) throw new Error("no thread can be created");
    const worker = new Worker(program, { ...given, eval: true });
    workers.push(worker);
    return worker;
  });
  return { early, workers };
}

describe("PrestartedThreads", () => {
  it("gives a waiting thread its data and ports, once", async () => {
    const { early, workers } = open();
    await early.start("echo", options);
    const { port1, port2 } = new MessageChannel();
    const taken = early.take("echo", { ...options, workerData: { port: port2, text: "late" }, transferList: [port2] });
    expect(taken).toBe(workers[0]);
    expect(await once(port1, "message")).toEqual(["late"]);
    expect(early.take("echo", options)).toBeUndefined();
  });

  it("ends a thread that has other limits than its owner asks for", async () => {
    const { early, workers } = open();
    await early.start("echo", options);
    const ended = once(workers[0] as Worker, "exit");
    expect(early.take("echo", { ...options, resourceLimits: { maxYoungGenerationSizeMb: 6 } })).toBeUndefined();
    await ended;
  });

  it.each(["broken", "refused"])("leaves it to the owner to start a thread again that was %s", async (file) => {
    const { early } = open();
    await early.start(file, options);
    expect(early.take(file, options)).toBeUndefined();
  });
});
