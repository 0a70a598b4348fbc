# scripts/release/container.sh builds this: it puts the single executable, its licences and the public CAs into the context.
FROM debian:13-slim AS programs
# Node needs libatomic. With a base that has it, the build needs no network.
RUN dpkg --status libatomic1 >/dev/null 2>&1 \
 || { apt-get update && apt-get install --yes --no-install-recommends libatomic1 && rm -rf /var/lib/apt/lists/*; }
COPY quorate /usr/local/bin/
COPY LICENSES.txt /usr/share/doc/quorate/
RUN for name in quoratectl quorateutl etcd etcdctl etcdutl; do ln -s quorate /usr/local/bin/$name; done
# Lowers the peak memory use; see docs/sizing.md.
ENV MALLOC_ARENA_MAX=1
EXPOSE 2379 2380

# Replaces etcd's image under an operator or a chart: it has that image's user (root), directories and command, and no volume.
FROM programs AS etcd
# Operators run their own programs in etcd's image, such as one that downloads a snapshot over HTTPS.
COPY ca-certificates.crt /etc/ssl/certs/
# Without this, a member refuses etcd's data, and a rolling update without readiness probes would stop every member.
ENV ETCD_MIGRATE_FROM_ETCD=true
WORKDIR /var/etcd
WORKDIR /var/lib/etcd
CMD ["/usr/local/bin/etcd"]

FROM programs
RUN useradd --system --home-dir /var/lib/quorate quorate \
 && install -d -m 700 -o quorate -g quorate /var/lib/quorate
# kubeadm's static pod names no user, and its keys and data belong to root.
ARG RUN_AS=quorate
USER $RUN_AS
VOLUME /var/lib/quorate
# Without --data-dir the data lies here, below the member's name, so a command of one's own keeps it in the volume, too.
WORKDIR /var/lib/quorate
# Settings of etcd's image work in the same place: as ETCD_ variables, or after the name of the image, beginning with `etcd`. A variable and a flag of
# one name are refused together, so the addresses are defaults of variables here, and only of this command.
# Images of early 0.1.0 builds had the data at the top of the volume: it is found there.
CMD ["sh", "-c", "if [ -d member ]; then export ETCD_DATA_DIR=${ETCD_DATA_DIR:-$PWD}; fi; export ETCD_LISTEN_CLIENT_URLS=${ETCD_LISTEN_CLIENT_URLS:-http://0.0.0.0:2379} ETCD_ADVERTISE_CLIENT_URLS=${ETCD_ADVERTISE_CLIENT_URLS:-http://localhost:2379} && exec quorate"]
