// An application that reports what embedded members have changed in its process.
const { cachedDataVersionTag } = require("node:v8");
const { trace } = require("@opentelemetry/api");
const { startCluster, startMember } = require("../../dist/bundle/embed.cjs");

const provider = { getTracer: () => ({}) };
trace.setGlobalTracerProvider(provider);
const observe = () => ({
  listeners: process.eventNames().map((name) => `${String(name)} ${process.listenerCount(name)}`),
  v8Flags: cachedDataVersionTag(),
  title: process.title,
  environment: { ...process.env },
  hasOwnProvider: trace.getTracerProvider().getDelegate() === provider,
  hasOwnStackFormat: Error.prepareStackTrace === stackFormat,
});
const stackFormat = Error.prepareStackTrace;

async function main() {
  // Node itself adds a listener when a standard stream is first used.
  void [process.stdout, process.stderr];
  const before = observe();
  const tracing = { enableDistributedTracing: true, distributedTracingAddress: "127.0.0.1:1" };
  const member = await startMember({ ...tracing, discoveryPassword: "would be hidden in the title" });
  const cluster = await startCluster({ size: 2 });
  await cluster.members[0].kill();
  await startMember({ electionTimeout: 10 }).catch(() => {});
  const during = observe();
  await Promise.all([member.stop(), cluster.stop()]);
  console.log(JSON.stringify({ before, during }));
}

void main();
