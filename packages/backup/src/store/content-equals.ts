/** Whether an object's content is exactly `expected`. It reads no more than it needs. */
export async function contentEquals(content: AsyncIterable<Uint8Array>, expected: Uint8Array): Promise<boolean> {
  let at = 0;
  for await (const chunk of content) {
    if (Buffer.compare(chunk, expected.subarray(at, at + chunk.length)) !== 0) return false;
    at += chunk.length;
  }
  return at === expected.length;
}
