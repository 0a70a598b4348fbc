import { Background } from "./background.js";

/** Node opens no Unix datagram sockets. */
const listener = `
use Socket; $| = 1;
socket(my $s, AF_UNIX, SOCK_DGRAM, 0) or die $!;
bind($s, sockaddr_un($ARGV[0])) or die $!;
chmod 0666, $ARGV[0];
print "bound\\n";
for (;;) { recv($s, my $m, 4096, 0); print "$m\\n"; }
`;

/** Opens an init system's `NOTIFY_SOCKET`. @returns a process that prints each notification. */
export async function openNotifySocket(path: string): Promise<Background> {
  const init = new Background(["perl", "-e", listener, path], { env: process.env });
  await init.printed("bound");
  return init;
}
