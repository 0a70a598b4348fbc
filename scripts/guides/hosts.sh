# Three hosts for docs/deploy.md, 10.0.0.1 to 10.0.0.3. Each is a network and mount namespace inside the guide's own, with
# an empty /etc, /usr/local/bin and /var/lib. The functions below stand in for the programs that reach and manage a host.
case $REPOSITORY:$GUIDE_STATE in /var/lib/* | *:/var/lib/*) skip "the hosts' /var/lib would hide the checkout" ;; esac
ip link add hosts type bridge || skip "this machine cannot create a network bridge"
ip address add 10.0.0.100/24 dev hosts
ip link set hosts up

ssh() { nsenter --target "$(<"$GUIDE_STATE/host-$1")" --net --mount --wd="$GUIDE_STATE/home-$1" bash -c "${*:2}"; }

scp() {
  local target=${*: -1}
  cp "${@:1:$#-1}" "$GUIDE_STATE/home-${target%:}"
}

sudo() { "$@"; }

useradd() { echo "${*: -1}:x:999:999::/:/bin/false" >>/etc/passwd; }

# Starts the installed unit's ExecStart with its EnvironmentFile. The unit's sandbox and its change of user are not applied.
systemctl() {
  [ "$1" != daemon-reload ] || return 0
  local unit=/etc/systemd/system/${*: -1}.service log=$GUIDE_STATE/work/${PWD##*/}.log
  setting() { sed -n "s/^$1=//p" "$unit"; }
  case $1 in enable | start) ;; *) return 1 ;; esac
  grep -q "^$(setting User):" /etc/passwd || return
  if [ ! -f pid ] && [[ $1 == start || $* == *--now* ]]; then
    mkdir "/var/lib/$(setting StateDirectory)" || return
    local program name
    read -r program name <<<"$(setting ExecStart)"
    (set -a && . "$(setting EnvironmentFile)" && cd / && exec -a "$name" "${program#@}") </dev/null >"$log" 2>&1 &
    echo $! >pid
  fi
  [[ $* != *--no-block* ]] || return 0
  until grep -qs 'ready to serve client requests' "$log"; do
    kill -0 "$(<pid)" || return
    sleep 0.1
  done
}
export -f sudo useradd systemctl

for number in 1 2 3; do
  mkdir "$GUIDE_STATE/home-10.0.0.$number"
  # The host exists for `ssh` only once its directories hide those of the machine.
  unshare --net --mount bash -ec '
    for directory in /etc /usr/local/bin /var/lib; do mount -t tmpfs tmpfs $directory; done
    mkdir -p /etc/systemd/system
    echo $$ >"$0.new" && mv "$0.new" "$0"
    exec sleep infinity' "$GUIDE_STATE/host-10.0.0.$number" &
  retry test -f "$GUIDE_STATE/host-10.0.0.$number"
  ip link add "host$number" master hosts up type veth peer name eth0 netns $!
  ssh "10.0.0.$number" "ip link set lo up && ip address add 10.0.0.$number/24 dev eth0 && ip link set eth0 up"
done

# Like the single executable, this runs the program that it is named after. tests/system/binary.ts tests the real one.
mkdir dist
printf '#!/bin/sh\nexec "$GUIDE_PROGRAMS/${0##*/}" "$@"\n' >dist/quorate
