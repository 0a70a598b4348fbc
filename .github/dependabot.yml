# The etcd clients in tests/compat and Patroni in tests/programs are left out: the tests are about those versions.
version: 2
updates:
  - package-ecosystem: npm
    directories: ["/", "/scripts/release/command-line"]
    schedule:
      interval: weekly
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      - dependency-name: etcd3
      # scripts/setup.sh and scripts/prepare.sh name the same version.
      - dependency-name: pnpm
  - package-ecosystem: docker
    directory: /contrib/container
    schedule:
      interval: monthly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
