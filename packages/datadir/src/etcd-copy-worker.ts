import { workerData } from "node:worker_threads";
import type { CopyRequest } from "@quorate/mvcc/internal";
import { copyAsEtcd } from "./etcd-copy.js";

// The worker thread that writes one copy of the store in etcd's bbolt format.
copyAsEtcd(workerData as CopyRequest);
