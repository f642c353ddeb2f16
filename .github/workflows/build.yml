# The checks, the quick tests and the packages. .ci/run has the other steps; see agent/docs/development/testing.md.
name: Build

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      # The packages depend on the builder's C library, so this is the oldest supported system.
      image: debian:12
      # The quick step hides programs in a mount namespace. Its tests leave orphans for an init process to reap.
      options: --privileged --init
    env:
      LANG: C.UTF-8
    steps:
      - name: Install the build tools
        run: |
          apt-get -q update
          DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install \
            binutils ca-certificates curl gcc git libc6-dev unzip
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # The runner's user owns these directories. Git refuses that, and the quick step runs without capabilities.
      - name: Give the directories to root
        run: chown root "$GITHUB_WORKSPACE" "$HOME"
      - name: Checks
        run: .ci/run checks
      - name: Quick tests
        run: .ci/run quick
      - name: Build the packages
        run: ./mvnw -B -ntp -Pdist -DskipTests package
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: |
            agent/target/simple-failover_*.deb
            agent/target/simple-failover-*.tar.gz
          if-no-files-found: error
