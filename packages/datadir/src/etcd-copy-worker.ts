import { workerData } from "node:worker_threads";
import type { CopyRequest } from "@quorate/mvcc/internal";
import { copyAsEtcd } from "./etcd-copy.js";

// A thread for one copy.
copyAsEtcd(workerData as CopyRequest);
