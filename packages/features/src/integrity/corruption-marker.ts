import type { MemberId, PeerAddress } from "@quorate/common";
import { productVersion } from "@quorate/common/internal";
import type { MemberFiles } from "@quorate/datadir";

/**
 * The contents of the marker file `suspect`, which tells the member's next start that the database cannot be trusted. A
 * start reads little of the database, so it might not find the corruption itself.
 */
export type CorruptionMarker = Readonly<{
  reason: string;
  /** The other members, if the member has restarted itself to be repaired. */
  peers?: readonly PeerAddress[] | undefined;
  /** An operator has asked for the repair. No checksum has failed. */
  isRequested?: boolean | undefined;
  /** The version that wrote the marker. Absent up to 0.2.0. */
  version?: string | undefined;
}>;

type StoredMarker = Omit<CorruptionMarker, "peers"> & { peers?: { member: string; urls: string[] }[] };

/**
 * Writes the marker file. On a full disk it deletes the file that reserves space, and tries again. Failing that, it
 * writes an empty marker, which takes no space and makes the next start check the database.
 * @returns false if no marker could be written.
 */
export async function writeCorruptionMarker(files: MemberFiles, marker: CorruptionMarker): Promise<boolean> {
  // The file `spare` is the one that reserves space, and writing undefined deletes it.
  const write = (): Promise<void> => files.write("suspect", encodeMarker(marker));
  return write()
    .catch(() => files.write("spare", undefined).then(write))
    .catch((error: unknown) => (marker.isRequested === true ? Promise.reject(error) : files.write("suspect", "")))
    .then(
      () => true,
      () => false,
    );
}

/** For a process that is exiting. If the write fails, the next run has to detect the corruption again. */
export function writeCorruptionMarkerSync(files: MemberFiles, marker: CorruptionMarker): void {
  for (const text of [encodeMarker(marker), ""]) {
    try {
      return files.writeNow("suspect", text);
    } catch {
      // Try the empty marker next, which takes no space.
    }
  }
}

function encodeMarker(marker: CorruptionMarker): string {
  const peers = marker.peers?.map(({ member, urls }) => ({ member: member.toString(16), urls }));
  return `${JSON.stringify({ ...marker, peers, version: productVersion })}\n`;
}

export function readCorruptionMarker(files: MemberFiles): CorruptionMarker | undefined {
  const text = files.read("suspect")?.trim();
  if (text === undefined) return undefined;
  if (text === "") return { reason: "corruption was found while the disk was full" };
  try {
    const { reason, peers, isRequested, version } = JSON.parse(text) as StoredMarker;
    if (typeof reason !== "string") return { reason: text };
    const addresses = peers?.map(({ member, urls }) => ({ member: BigInt(`0x${member}`) as MemberId, urls }));
    return { reason, peers: addresses, isRequested, version };
  } catch {
    return { reason: text }; // Plain text from version 0.1.0, or a torn write.
  }
}
