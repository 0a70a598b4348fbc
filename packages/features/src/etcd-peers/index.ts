export type { EtcdPages } from "./etcd-pages.js";
export { loadMixedNetwork, MixedNetwork } from "./mixed-network.js";
