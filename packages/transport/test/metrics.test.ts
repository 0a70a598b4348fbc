import { expect, it } from "vitest";
import { ListenerCounters } from "../src/http2/engine.js";
import { createListener, GrpcServices, type Route } from "../src/index.js";
import { MetricReport } from "../src/listener/metric-report.js";
import { PeerMetrics } from "../src/peers/peer-metrics.js";
import { buildRecorder } from "./support/recorder.js";

it("defines these metrics, each with a description", () => {
  const { ports, definitions } = buildRecorder();
  createListener({}, ports).report();
  new PeerMetrics(ports.meter);
  const lines = definitions.map(([kind, { name, unit, labels = [], buckets }]) =>
    [name, kind, unit, ...labels, ...(buckets ? [`${buckets[0]}..${buckets.at(-1)}`] : [])].join(" "),
  );
  expect(lines.sort()).toEqual([
    "transport.calls_handled counter 1 type service method code",
    "transport.calls_started counter 1 type service method",
    "transport.connections gauge 1",
    "transport.connections_closed_by_limit counter 1 limit",
    "transport.messages_received counter 1 type service method",
    "transport.messages_received_bytes counter By",
    "transport.messages_sent counter 1 type service method",
    "transport.messages_sent_bytes counter By",
    "transport.peer.active gauge 1 Local Remote",
    "transport.peer.disconnected counter 1 Local Remote",
    "transport.peer.receive_failures counter 1 From",
    "transport.peer.received counter By From",
    "transport.peer.round_trip histogram s To 0.0001..3.2768",
    "transport.peer.send_failures counter 1 To",
    "transport.peer.sent counter By To",
    "transport.received counter By",
    "transport.sent counter By",
    "transport.snapshot.receive.duration histogram s From 0.1..51.2",
    "transport.snapshot.receive.failures counter 1 From",
    "transport.snapshot.receive.running gauge 1 From",
    "transport.snapshot.receive.success counter 1 From",
    "transport.snapshot.send.duration histogram s To 0.1..51.2",
    "transport.snapshot.send.failures counter 1 To",
    "transport.snapshot.send.running gauge 1 To",
    "transport.snapshot.send.success counter 1 To",
    "transport.streams gauge 1",
    "transport.streams_closed_by_limit counter 1 limit",
  ]);
  expect(definitions.filter(([, { description }]) => !description)).toEqual([]);
});

it("reports each count once, however often it is asked", () => {
  const { ports, values } = buildRecorder();
  const services = new GrpcServices();
  services.bidi("/s/both", () => {});
  services.clientStream("/s/up", () => {});
  const route = Object.assign(services.list()[0] as Route, { started: 1, received: 2, sent: 3 });
  Object.assign(route, { receivedBytes: 4, sentBytes: 5 }).handled[5] = 6;
  const report = new MetricReport(services, ports);
  for (const _ of [1, 2])
    report.report({ ...new ListenerCounters(), bytesIn: 7, bytesOut: 8, connections: 9, streams: 10 });
  const labels = "type=bidi_stream service=s method=both";
  expect(values).toMatchObject({
    [`calls_started ${labels}`]: 1,
    [`messages_received ${labels}`]: 2,
    [`messages_sent ${labels}`]: 3,
    messages_received_bytes: 4,
    messages_sent_bytes: 5,
    [`calls_handled ${labels} code=NotFound`]: 6,
    received: 7,
    sent: 8,
    connections: 9,
    streams: 10,
    "calls_started type=client_stream service=s method=up": 0,
  });
});
