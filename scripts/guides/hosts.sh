# The hosts of the operator's manual, m1 to m5 at 10.0.0.1 to 10.0.0.5. Each is a network and mount namespace inside the
# guide's own, with an empty /etc, /usr/local/bin, /var/lib and /var/log. The two functions below stand in for the programs that
# reach a host, and host-programs/ for those that manage it.
case $REPOSITORY:$GUIDE_STATE in /var/lib/* | *:/var/lib/*) skip "the hosts' /var/lib would hide the checkout" ;; esac
ip link add hosts type bridge || skip "this machine cannot create a network bridge"
ip address add 10.0.0.100/24 dev hosts
ip link set hosts up

# As with the real ssh, the command does not inherit the caller's variables.
ssh() {
  nsenter --target "$(<"$GUIDE_STATE/host-$1")" --net --mount --wd="$GUIDE_STATE/home-$1" \
    env -i PATH="$REPOSITORY/scripts/guides/host-programs:/usr/local/bin:$PATH" JOURNAL="$GUIDE_STATE/work/$1.log" \
    AWS_EC2_METADATA_DISABLED=true ETCD_{HEARTBEAT_INTERVAL=$ETCD_HEARTBEAT_INTERVAL,ELECTION_TIMEOUT=$ETCD_ELECTION_TIMEOUT} \
    bash -c "${*:2}"
}

scp() {
  local target=${*: -1}
  cp "${@:1:$#-1}" "$GUIDE_STATE/home-${target%:}"
}

{
  echo 127.0.0.1 localhost
  for number in {1..5}; do echo "10.0.0.$number m$number"; done
} >"$GUIDE_STATE/hosts"
mount --bind "$GUIDE_STATE/hosts" /etc/hosts

for number in {1..5}; do
  mkdir "$GUIDE_STATE/home-m$number"
  # The host exists for `ssh` only once its directories hide those of the machine.
  unshare --net --mount bash -ec '
    for directory in /etc /usr/local/bin /var/lib /var/log; do mount -t tmpfs -o mode=755 tmpfs $directory; done
    mkdir -p /etc/systemd/system
    cp "$GUIDE_STATE/hosts" /etc/hosts
    echo root:x:0:0::/:/bin/bash >/etc/passwd
    echo "hosts: files" >/etc/nsswitch.conf
    echo $$ >"$0.new" && mv "$0.new" "$0"
    exec sleep infinity' "$GUIDE_STATE/host-m$number" &
  retry test -f "$GUIDE_STATE/host-m$number"
  ip link add "host$number" master hosts up type veth peer name eth0 netns $!
  ssh "m$number" "ip link set lo up && ip address add 10.0.0.$number/24 dev eth0 && ip link set eth0 up"
done

# Like the single executable, this runs the program that it is named after. tests/system/binary.ts tests the real one.
mkdir dist
printf '#!/bin/bash\nexec %q/"${0##*/}" "$@"\n' "$GUIDE_PROGRAMS" >dist/quorate
