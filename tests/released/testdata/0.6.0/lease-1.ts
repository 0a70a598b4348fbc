import { once } from "node:events";
import { createLeases } from "@quorate/lease";

const leases = createLeases({ onEnd: ({ reason, keys }) => console.log(reason, keys) }); // delete the keys here
const lease = leases.grant({ ttlSeconds: 1 });
lease.attach("sessions/ann");
lease.renew(); // one more second from now; throws if the lease has ended
await once(lease.signal, "abort"); // prints: expired [ 'sessions/ann' ]
leases.close();
