// What each row of the benchmark means, and what it is held to: `target` is a ratio over the newest etcd, `limit` is in the row's own unit.

/** By the row's id. */
export const explanations = {
  "put-1": {
    text: "One client writes, waits for the answer, writes again. Nothing can be shared, so this is the disk's sync and the hops between threads. Eight seconds of it come before.",
    target: 1.5,
  },
  "put-8": { text: "Eight of them on eight connections: what arrives during a sync shares the next.", target: 2 },
  "put-hot": {
    text: "400 writers in flight over 4 connections, all to one key: what arrives during one sync goes into the next.",
    target: 2.5,
  },
  "put-random": { text: "The same, each write to one of 100,000 keys that are there, drawn at random.", target: 3 },
  "put-1000": { text: "1,000 writers in flight over 100 connections: fewer requests in each read of a socket." },
  "get-1": {
    text: "One client reads, waits, reads again; each read asks the leader whether it still leads.",
    target: 2.5,
  },
  "get-hot": {
    text: "Linearizable reads of one key; reads that arrive together share one question to the leader.",
    target: 3,
  },
  "getser-hot": { text: "Serializable reads of one key: the engine and the store's memory.", target: 3 },
  "txn-mixed": {
    text: 'Half are "if the key exists, write and read it, else write it", half read two keys. Random over 100,000 keys.',
  },
  create: {
    text: '"When there is no such key, write it, else read it", for new keys, 400 in flight: what the member takes of its processors for each.',
    target: 0.7,
  },
  "watch-one": {
    text: "Each write of one key is an event for 1,000 watchers on 10 connections, with 8 writes at a time whose events are not all there. The times are the way of an event from its write's socket to the watcher, at 50 writes a second.",
    target: 6,
  },
  "watch-many": {
    text: "As many keys as watchers: each write is an event for one. 400 writes at a time; the times are at 500 writes a second.",
  },
  "lease-keepalive": { text: "1,000 leases, renewed over 10 streams." },
  fill: { text: "Every key is written once, in an order that looks random." },
  "put-filled": { text: "Overwrites at random over all keys: the store is measured, not one hot page.", target: 2 },
  "get-filled": {
    text: "Reads at random over all keys, after eight seconds of them. In these seconds the member gathers what lies all over its database, and answers fewer.",
    target: 4,
  },
  "getser-filled": { text: "The same without asking the leader." },
  "range-100": { text: "100 keys from a random one on.", target: 2.5 },
  "range-1000": { text: "1,000 keys from a random one on.", target: 2.5 },
  "rangeser-1000": { text: "The same, serializable.", target: 2.5 },
  "range-10000": { text: "10,000 keys: 3 MB in each answer.", target: 2.5 },
  "list-100": {
    text: "The first 100 of all keys, with the count of all, as lists page by page begin. The count comes from fences, not from a walk.",
    target: 500,
  },
  "tls-put-1": { text: "One writer over TLS 1.3." },
  "tls-put": { text: "400 in flight over TLS." },
  "tls-get": { text: "400 in flight over TLS." },
  "cluster-put": {
    text: "Three members on this one machine, whose processors they share with the load; writers are spread over all three, and followers forward to the leader.",
    target: 3,
  },
  "cluster-get": { text: "Reads at all three; followers ask the leader.", target: 3 },
  "cluster-lone-put": {
    text: "One client at one member, at each of the three in turn, after eight seconds of it: while new members compile their code, it takes them up to twice as long.",
    target: 1.3,
  },
  "cluster-few-put": { text: "The same with eight clients.", target: 2 },
  "cluster-lone-get": { text: "One reader, at each member in turn.", target: 1.8 },
  "spread-lone-put": {
    text: "Members on different machines, as it were: what they send each other arrives a millisecond later. One client at one member, at each in turn.",
  },
  "spread-lone-get": { text: "The same with a reader." },
  "large-put": {
    text: "A client writes 20 keys again and again, 4 at once: what the member takes of its processors for each, writing to the database included.",
    target: 1,
  },
  "large-get": { text: "The same keys, read.", target: 1 },
  "large-range": { text: "One answer of 90 MB.", target: 1 },
  restart: { text: "From exec to the first answer to a linearizable read. A start reads no keys.", target: 0.1 },
  "start-empty": { text: "The same in an empty directory." },
  "start-cpu": { text: "Of all threads, until a second after that answer.", limit: 300 },
  "memory-empty": {
    text: "Twenty quiet seconds after the start. Part of it is Node's own file, which all processes of one Node share.",
    limit: 70,
  },
  "memory-own": { text: "The rest of it: what no file backs and no other process shares (`RssAnon`)." },
  "memory-loaded": {
    text: "Twenty seconds after all loads above.",
    target: 0.3,
  },
  "memory-restarted": { text: "Just restarted. The peer keeps an index of all keys; we do not.", target: 0.3 },
  "command-put": {
    text: "`quoratectl put` beside `etcdctl put`, each against its own server, start of the process included, as `time` in bash tells it.",
    limit: 100,
  },
  "command-single": {
    text: "The same with the executable that `scripts/release/command-line.sh` makes, without Node.",
    limit: 45,
  },
  "allocated-put": { text: "Bytes of the main thread's heap and buffers." },
  "allocated-get": { text: "The same for a linearizable get." },
};
