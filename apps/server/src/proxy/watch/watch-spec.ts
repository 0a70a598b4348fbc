import { type Event, Event_EventType, type WatchCreateRequest, WatchCreateRequest_FilterType } from "@quorate/proto";
import { toLatin1 } from "../keys/key-span.js";

/** The parameters of a watcher at a member. Client watchers with equal specs can share one. */
export type WatchSpec = Readonly<{
  /** A string that is equal for equal specs. */
  coalescingKey: string;
  key: Uint8Array;
  rangeEnd: Uint8Array;
  prevKv: boolean;
  /** Responses may be split into fragments. */
  fragment: boolean;
}>;

/** The part of a request that watchers can have in common. */
export function specOf({ key, rangeEnd, prevKv, fragment }: WatchCreateRequest): WatchSpec {
  const coalescingKey = JSON.stringify([toLatin1(key), toLatin1(rangeEnd), prevKv, fragment]);
  return { coalescingKey, key: new Uint8Array(key), rangeEnd: new Uint8Array(rangeEnd), prevKv, fragment };
}

/** The predicate for a request's event filters; undefined if it accepts all events. */
export function filterOf({ filters }: WatchCreateRequest): ((event: Event) => boolean) | undefined {
  const dropsPut = filters.includes(WatchCreateRequest_FilterType.NOPUT);
  const dropsDelete = filters.includes(WatchCreateRequest_FilterType.NODELETE);
  if (!dropsPut && !dropsDelete) return undefined;
  return ({ type }) => (type === Event_EventType.DELETE ? !dropsDelete : !dropsPut);
}
