export type { ListenerScheduler } from "@quorate/transport";
