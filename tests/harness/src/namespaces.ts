/**
 * Arguments of `unshare` that run a command in a network of its own. Every process, mount and firewall rule ends with it.
 * The shell is the first process, because it reaps orphans.
 */
export const isolated = [
  "-npf",
  "--kill-child",
  "--mount-proc",
  "sh",
  "-c",
  'ip link set lo up && "$@"; exit $?',
  "sh",
];
