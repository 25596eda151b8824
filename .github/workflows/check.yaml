# SPDX-License-Identifier: Apache-2.0
name: check
on: [push, pull_request]
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: python:3.15-bookworm # Debian 12, with the Python that the linters need
      options: --init # reaps the processes that the tests kill
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make && git config --system safe.directory "$PWD"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - run: make check WERROR=1
      - run: make lint
