import type { ClientError, WatchBatch, WatchEvent } from "@quorate/client";
import { Event, Event_EventType as EventType, KeyValue, ResponseHeader, WatchResponse } from "@quorate/proto";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { printHeaderFields, printPair, printPairFields } from "../output/key-values.js";

/** Converts the client library's event batch back into a `WatchResponse`. */
export function toWatchResponse(batch: WatchBatch<Uint8Array, Uint8Array>): WatchResponse {
  return WatchResponse.create({ header: ResponseHeader.create(batch.header), events: batch.events.map(eventOf) });
}

/** Rebuilds the `WatchResponse` that cancelled a watch. */
export function toCancelResponse(error: ClientError): WatchResponse {
  return WatchResponse.create({
    header: ResponseHeader.create(error.header ?? {}),
    canceled: true,
    compactRevision: error.compactRevision ?? 0n,
  });
}

function eventOf(event: WatchEvent<Uint8Array, Uint8Array>): Event {
  const prevKv = event.previous === undefined ? undefined : KeyValue.create(event.previous);
  if (event.type === "put") return Event.create({ type: EventType.PUT, kv: KeyValue.create(event.entry), prevKv });
  const kv = KeyValue.create({ key: event.key, modRevision: event.revision });
  return Event.create({ type: EventType.DELETE, kv, prevKv });
}

/** The name of an event's type. */
export function typeName(event: Event): "PUT" | "DELETE" {
  return event.type === EventType.DELETE ? "DELETE" : "PUT";
}

/** The output formats of a watch response. */
export function watchForms(response: WatchResponse): Forms {
  return {
    simple(page, options) {
      for (const event of response.events) {
        page.line(typeName(event));
        if (event.prevKv !== undefined) printPair(page, event.prevKv, options);
        if (event.kv !== undefined) printPair(page, event.kv, options);
      }
    },
    fields(page, options) {
      printHeaderFields(page, response.header, options);
      for (const event of response.events) {
        page.field("Type", typeName(event));
        if (event.prevKv !== undefined) printPairFields(page, event.prevKv, "Prev", options);
        if (event.kv !== undefined) printPairFields(page, event.kv, "", options);
      }
    },
    json: () => ({
      Header: messageJson(ResponseHeader.name, response.header ?? {}),
      Events: response.events.length === 0 ? null : response.events.map((event) => messageJson(Event.name, event)),
      CompactRevision: response.compactRevision,
      Canceled: response.canceled,
      Created: response.created,
      CancelReason: "",
    }),
    protobuf: () => WatchResponse.encode(response),
  };
}
