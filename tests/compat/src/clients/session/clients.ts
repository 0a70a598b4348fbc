import { join } from "node:path";
import { missing, prepareGo, prepareJava, prepareRust } from "../cluster/programs.js";
import { type ClientDriver, type Preparation, preparePython, root } from "../drivers.js";

export type SessionClient = ClientDriver &
  Readonly<{
    /** With etcd 3.7.5, its watch survives the restart of the member that it is connected to. */
    resumesWatch: boolean;
    /** With etcd 3.7.5 too, it loses its lease when its token becomes invalid. */
    losesLease?: true;
    lacksTls?: true;
    takesOneEndpoint?: true;
  }>;

function node(name: string): Preparation {
  return { kind: "ready", command: [process.execPath, join(root, "dist/clients/session/node-program.js"), name] };
}

function python(name: string): Preparation {
  const prepared = preparePython("session.py");
  return prepared.kind === "ready" ? { kind: "ready", command: [...prepared.command, name] } : prepared;
}

export const sessionClients: readonly SessionClient[] = [
  { name: "jetcd", prepare: () => prepareJava("Session"), resumesWatch: true, losesLease: true },
  { name: "go", prepare: () => prepareGo("session"), resumesWatch: true },
  { name: "etcdctl", prepare: () => missing(["etcdctl"]) ?? node("etcdctl"), resumesWatch: true },
  { name: "quorate", prepare: () => node("quorate"), resumesWatch: true },
  { name: "etcd3", prepare: () => node("etcd3"), resumesWatch: false, losesLease: true },
  { name: "python", prepare: () => python("etcd3"), resumesWatch: false, takesOneEndpoint: true },
  { name: "aetcd", prepare: () => python("aetcd"), resumesWatch: false, takesOneEndpoint: true, lacksTls: true },
  { name: "etcd3gw", prepare: () => python("etcd3gw"), resumesWatch: false, takesOneEndpoint: true },
  { name: "rust", prepare: () => prepareRust("session"), resumesWatch: false },
];
