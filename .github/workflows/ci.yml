name: CI

on:
  pull_request:
  push:
    tags: ["v*"]
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      version:
        description: Run the gate of this version instead of the nightly run

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    if: github.event_name == 'pull_request' || github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 2 # A pull request is checked out as a merge, whose first parent is its base.
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: compiler
          create-args: -c conda-forge gcc=16
      - name: Make GCC 16 the default compiler
        run: echo "$MAMBA_ROOT_PREFIX/envs/compiler/bin" >>"$GITHUB_PATH"
      - name: Fetch etcd's Raft test scripts
        run: git clone --depth 1 --branch v3.7.0 https://github.com/etcd-io/raft "$RUNNER_TEMP/raft"
      - if: github.event_name == 'pull_request'
        run: RAFT_TESTDATA="$RUNNER_TEMP/raft" .ci/run --ready HEAD^1
      - if: github.event_name == 'push'
        run: RAFT_TESTDATA="$RUNNER_TEMP/raft" npm test -- heavy

  # The nightly run, or the gate of a release (scripts/release/README.md).
  stages:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - name: Install Rust and Maven
        env:
          MAVEN: 3.10.3
          MAVEN_SHA512: 7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
        run: |
          rustup toolchain install 1.100 --profile minimal
          rustup default 1.100
          cd "$RUNNER_TEMP"
          curl -fsSo maven.tar.gz "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$MAVEN/apache-maven-$MAVEN-bin.tar.gz"
          echo "$MAVEN_SHA512  maven.tar.gz" | sha512sum --check
          tar -xzf maven.tar.gz
          echo "$PWD/apache-maven-$MAVEN/bin" >>"$GITHUB_PATH"
      - uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: compiler
          create-args: -c conda-forge gcc=16
      - name: Make GCC 16 the default compiler
        run: echo "$MAMBA_ROOT_PREFIX/envs/compiler/bin" >>"$GITHUB_PATH"
      - name: Fetch etcd's Raft test scripts
        run: git clone --depth 1 --branch v3.7.0 https://github.com/etcd-io/raft "$RUNNER_TEMP/raft"
      # As root, it installs what it needs and can use namespaces and cgroups.
      # Hosted runners have only cgroup v2. No stage of the gate needs v1.
      - name: Run part ${{ matrix.shard }} of the stages
        env:
          TARGET: ${{ inputs.version || 'nightly' }}
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
        run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "RUSTUP_HOME=$HOME/.rustup" "RAFT_TESTDATA=$RUNNER_TEMP/raft" \
            npm run qualify -- "$TARGET" --shard "$SHARD" --without cgroup-v1
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: stages-${{ matrix.shard }}
          path: |
            bench/results/gate
            dist/qualification

  release-files:
    if: github.event_name == 'push'
    needs: test
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check that the tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - name: Build
        run: |
          files=$RUNNER_TEMP/files
          name=quorate-${GITHUB_REF_NAME#v}-linux-$(node -p process.arch)-executable
          mkdir "$files"
          candidate=bench/results/gate/candidate.json
          QUORATE_COMMIT=$(jq -r .commit "$candidate") sh scripts/release/binary.sh "$RUNNER_TEMP/$name"
          [ "$RUNNER_ARCH" != X64 ] || grep "^$(jq -r .sha256 "$candidate") " "$RUNNER_TEMP/$name/quorate.sha256"
          tar -czf "$files/$name.tar.gz" --owner=0 --group=0 -C "$RUNNER_TEMP" "$name"
          QUORATE_BUILT=true sh scripts/release/archive.sh "$files"
          QUORATE_BUILT=true sh scripts/release/command-line.sh "$files"
          for variant in "" --root --etcd; do QUORATE_DIST="$RUNNER_TEMP/$name" sh scripts/release/container.sh "$variant"; done
          images=$files/${name%executable}images.tar
          docker save --output "$images" quorate "quorate-etcd-${GITHUB_REF_NAME#v}"
          gzip "$images"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: ${{ runner.temp }}/files
          if-no-files-found: error

  publish:
    needs: release-files
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Publish the files with their checksums
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum -- *.tar.gz >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" ./*.tar.gz SHA256SUMS --verify-tag \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  # npm exchanges this job's identity for credentials, once the owner has set that up (scripts/release/README.md).
  publish-packages:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - name: Publish the packages to npm
        if: vars.NPM_TRUSTED_PUBLISHER == 'true'
        run: npm run publish:packages -- --provenance
      - name: Report that the packages are not published
        if: vars.NPM_TRUSTED_PUBLISHER != 'true'
        run: |
          message="The packages were not published to npm: this workflow has no credentials, because the repository variable"
          message="$message NPM_TRUSTED_PUBLISHER is not 'true'. See 'Publishing the packages' in scripts/release/README.md."
          echo "::warning::$message"
          echo "$message" >>"$GITHUB_STEP_SUMMARY"
