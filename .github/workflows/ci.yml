name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # These jobs run the steps of .ci/run side by side.
  check:
    name: ${{ matrix.scripts }} ${{ matrix.flags }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - scripts: format:check lint typecheck docs
          - scripts: test
          - scripts: test:slow
          - scripts: test:long
          - { scripts: 'test:system', flags: --shard=1/4 }
          - { scripts: 'test:system', flags: --shard=2/4 }
          - { scripts: 'test:system', flags: --shard=3/4 }
          - { scripts: 'test:system', flags: --shard=4/4 }
    # The system tests install Debian's packages, and need root for network namespaces and mounts.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
          package-manager-cache: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npx -y pnpm@12 install --frozen-lockfile
      - if: matrix.scripts == 'test:system'
        run: tools/system-packages.sh
      - run: for script in ${{ matrix.scripts }}; do npx -y pnpm@12 run "$script" ${{ matrix.flags }} || exit; done

  oldest-node:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version-file: .node-version
          package-manager-cache: false
      - run: npx -y pnpm@12 install --frozen-lockfile
      # This installs Node 26.1, prints its version, and runs the tests on it.
      - run: node tools/oldest-node.ts
