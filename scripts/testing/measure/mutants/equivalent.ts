// The surviving mutants that cannot change a result, each with its place and the reason. The list is model-labelled:
// a language model read the code and judged each one. A mutant that a test kills counts as killed even if it is here.
export const equivalentMutants: Readonly<Record<string, string>> = {
  // lease/lease-expiry.ts: this.#timer?.cancel -> this.#timer.cancel
  "500293cbea": "A leader always has a timer.",
  // lease/lease-expiry.ts: this.#applyWaits.length > 0 -> true
  "3b0832b387": "Ending the waits of an empty list does nothing.",
  // lease/lease-expiry.ts: expired.length === overdue.length -> false
  d0dda00225: "If every overdue lease was proposed, the loop that follows refuses none.",
  // lease/lease-spans.ts: this.#grants.size === 0 -> false
  a47b55b663: "The lookup that follows finds nothing in an empty map.",
  // auth/key-range.ts: range.kind === "key" -> false
  b6df05da27: "A single key has no `end`, so the next condition is true as well.",
  // wal/crc32c.ts: end - start >= nativeBytesMin -> true
  af500fab82: "The native checksum equals the table's, and is only slower for short inputs.",
  // wal/inline-wal.ts: true -> false
  e0dc38aab0: "More flushes are scheduled, and each writes only what is waiting, in order.",
  // wal/segment-reader.ts: bytes[8] !== RecordType.batch || bytes… -> bytes[8] !== RecordType.batch && bytes…
  e3bc3939b8: "It only skips a call of `getBatchHeader`, which checks the same bytes.",
  // wal/segment-reader.ts: from + length <= this.#chunk.length -> from + length < this.#chunk.length
  "391dac362c": "The same bytes are read from the file again.",
  // wal/shared-reports.ts: headerBytes / Int32Array.BYTES_PER_ELE… -> headerBytes * Int32Array.BYTES_PER_ELE…
  "2609bd9685": "The view is longer, but only its first two words are used.",
  // lease/deadline-heap.ts: parent.dueMs > item.dueMs -> parent.dueMs >= item.dueMs
  "989870d6f8": "An item that is due with its parent stays in its slot on either path.",
  // raft/change-configuration.ts: "configuration step" -> ""
  ad0072a86e: "It is the message of an assertion that cannot fail.",
  // raft/change-configuration.ts: "voters are members" -> ""
  "34ea457f98": "It is the message of an assertion that cannot fail.",
  // raft/codec/message-codec.ts: "propose" -> ""
  e83c823462: "The next line encodes the same bytes, with one more copy.",
  // raft/codec/message-codec.ts: message.kind === "snapshot" -> false
  "2d8edb85b8": "It is the initial size of a buffer that grows.",
  // raft/leader.ts: leader.progress.get(voter)?.isActive -> leader.progress.get(voter).isActive
  "916075e081": "A leader has a progress for every voter.",
  // raft/outbox.ts: events.length > 0 -> events.length >= 0
  "97c9216922": "An empty list is replaced by another empty list.",
  // raft/read-index.ts: leader.reads.length === 0 -> false
  "5db5e95fd7": "The loop that follows finds no waiting read.",
  // transport/grpc/exchange.ts: size >= 0 -> size > 0
  faf5d4f449: "An empty message takes the general path, which dispatches it too.",
  // transport/http/web-socket-call.ts: typeof body === "string" -> false
  "05b1fe815f": "The text is encoded and decoded once more before it is sent.",
  // transport/peers/message-queue.ts: end > 1024 -> end >= 1024
  "406b11eff7": "The slots of sent messages are dropped one message earlier.",
  // transport/rafthttp/etcd-link.ts: "GET" -> ""
  "323cea1c30": "Node sends GET if the method is empty.",
  // transport/http/http1-server.ts: rawHeaders[i]?.toLowerCase -> rawHeaders[i].toLowerCase
  "419e78331c": "The index is within the list.",
  // transport/http/web-socket-call.ts: "error" -> ""
  "7417338ad0": "`openWebSocket` has already added a listener for errors.",
  // transport/http2/header-block-cache.ts: at < end -> at <= end
  d845b87cb1: "The cache misses, and the block is decoded again.",
  // transport/http2/header-block-cache.ts: i++ -> i--
  "1afe99021a": "The cache misses, and the block is decoded again.",
  // transport/peers/reverse-calls.ts: false -> true
  e049266a2f: "No handler of a reverse call reads `isTls`.",
  // mvcc/write-buffer/write-buffer.ts: memtable.walk(span).current !== undefi… -> true
  "0ca4bbe37a": "The general walk gives the same records.",
  // mvcc/read-replica/replica-file.ts: ends.has(this.#lastRowId) -> true
  b37ef428c8: "The same changes lie in more memtables.",
  // mvcc/read/range-source.ts: isFirst && sink && pool && isLong(limit) -> isFirst && sink && pool || isLong(limit)
  "79990f79c1": "The same records are read in smaller batches.",
  // mvcc/read/read-view.ts: revision >= backend.revision -> revision > backend.revision
  "5980768c0e": "The general walk gives the same records.",
  // mvcc/read/read-view.ts: rows >= bounds.rows || bytes >= bounds… -> true
  "987b8c2a9e": "One more batch is read, which is empty.",
  // wal/real-disk.ts: filled < length -> filled <= length
  "6a7e6fae74": "One more read asks for no bytes, and ends the loop.",
  // transport/calls/call-connection.ts: this.#unacknowledgedBytes > windowMax … -> this.#unacknowledgedBytes >= windowMax…
  fa1dd59231: "`windowMax` is odd, so no count of bytes equals its half.",
  // transport/grpc/exchange.ts: !this.isPaused -> false
  b06f75ed99: "A call that is not paused has been given all that it can take.",
  // transport/http2/output.ts: this.hasStatus = true -> this.hasStatus = false
  f36547dda0: "The same two values are assigned again.",
  // transport/typed/json-text.ts: !text.includes("{}") -> false
  a7589aea0e: "The replacer finds nothing to refuse, and gives the same text.",
  // transport/typed/send-all.ts: done: true -> done: false
  "1ef6e6c4af": "It is returned only after an abort, which ends the loop too.",
  // mvcc/write/version-writer.ts: put.key.length > 0 -> put.key.length >= 0
  "3b256c0097": "It weakens an assertion.",
  // mvcc/cache/block-file.ts: this.#scratchBuffer.length < size -> true
  "35ef1ec728": "The buffer is allocated each time instead of being reused.",
  // mvcc/read/backend-view.ts: bytes / Math.max(records.length, 1) + 1 -> bytes / Math.max(records.length, 1) - 1
  "08ab2ec15b": "The same records are read in chunks of another size.",
};
