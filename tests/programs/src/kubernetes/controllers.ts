import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findFreePort, type Identity, makeKubeconfig, ProgramProcess } from "@quorate/tests-harness";
import type { ApiServer } from "./api-server.js";

/** The controller manager and the scheduler of a control plane. */
export class Controllers implements AsyncDisposable {
  readonly #programs: readonly ProgramProcess[];

  private constructor(programs: readonly ProgramProcess[]) {
    this.#programs = programs;
  }

  static async launch(identity: Identity, server: ApiServer, flags: readonly string[] = []): Promise<Controllers> {
    const directory = mkdtempSync(join(identity.directory, "controllers-"));
    const kubeconfig = join(directory, "kubeconfig");
    writeFileSync(kubeconfig, makeKubeconfig(identity, server.url));
    const common = async () => [
      `--kubeconfig=${kubeconfig}`,
      "--bind-address=127.0.0.1",
      `--secure-port=${await findFreePort()}`,
      `--tls-cert-file=${identity.certificates.cert}`,
      `--tls-private-key-file=${identity.certificates.key}`,
      ...flags,
    ];
    const keys = [
      `--service-account-private-key-file=${identity.directory}/accounts.key`,
      `--root-ca-file=${identity.certificates.ca}`,
    ];
    const programs = [
      new ProgramProcess({
        program: "kube-controller-manager",
        words: [...(await common()), ...keys],
        directory,
      }),
      new ProgramProcess({ program: "kube-scheduler", words: await common(), directory }),
    ];
    for (const program of programs) program.start();
    return new Controllers(programs);
  }

  /** Each exits when it loses its leadership. */
  get areRunning(): boolean {
    return this.#programs.every(({ isRunning }) => isRunning);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop("SIGKILL")));
  }
}
