import { workerData } from "node:worker_threads";
import type { CopyRequest } from "@quorate/mvcc";
import { copyAsEtcd } from "./etcd-copy.js";

// A thread for one copy. It has time: where the processor is short, those who wait for an answer
// come first.
copyAsEtcd(workerData as CopyRequest);
