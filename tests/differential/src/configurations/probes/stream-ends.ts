import type { MemberProcess } from "@quorate/tests-harness";
import { cancelWatch, createWatch, protocols } from "../clients/calls.js";
import { FrameClient } from "../clients/frames.js";
import { exchange, type Subject } from "../subject.js";

/** How streams end when the client cancels or stops sending, and when the member shuts down. */
export async function probeStreamEnds(subject: Subject, member: MemberProcess): Promise<void> {
  const key = Buffer.from("last");
  const watches = protocols.map((protocol) => ({ protocol, watch: subject.open("Watch", { protocol }) }));
  for (const { protocol, watch } of watches) {
    await exchange(watch, createWatch({ key }));
    if (protocol !== "http1") {
      await exchange(watch, createWatch({ key, watchId: 5n }));
      subject.observe(`canceled watch over ${protocol}`, await exchange(watch, cancelWatch({ watchId: 5n })));
    }
    watch.halfClose();
    if (protocol === "websocket") continue;
    subject.observe(
      `half-closed renewals over ${protocol}`,
      await subject.call("LeaseKeepAlive", { ID: 1n }, { protocol }),
    );
  }
  await subject.must("Put", { key });
  for (const { protocol, watch } of watches)
    subject.observe(`half-closed watch over ${protocol}`, await watch.inbox.next());

  const idle = new FrameClient(subject.target("grpc"));
  await idle.ping();
  await member.stop("SIGTERM");
  subject.observe("shutdown: idle connection", await idle.inbox.rest());
  for (const { protocol, watch } of watches)
    subject.observe(`shutdown: watch over ${protocol}`, await watch.inbox.rest());
}
