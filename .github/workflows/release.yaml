# SPDX-License-Identifier: Apache-2.0
# Publishes the tag vVERSION. The repository variable REGISTRY names where the images and the chart go, as HOST/PATH.
# The secrets REGISTRY_USER and REGISTRY_PASSWORD are the login there.
name: release
on:
  push:
    tags: ["v*"]
permissions: {}
jobs:
  publish:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: debian:12
      options: --init # reaps the processes that the tests kill
    permissions:
      contents: read
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make && git config --system safe.directory "$PWD"
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6 # builds the image's Helm
        with:
          go-version: "1.27"
          cache: false
      - run: make check
      - run: make packages OUT=build/packages
      - run: make image image-slim
      - run: make publish
        env:
          TAG: ${{ github.ref_name }}
          REGISTRY: ${{ vars.REGISTRY }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/packages
  attach:
    needs: publish
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes "See deploy/CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
