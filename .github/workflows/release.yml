# Publishes the files of make package as a release when a tag such as v1.4.0 is pushed.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - name: Check that the tag names the program's version
        run: make && ./lab version | grep -F "lab ${GITHUB_REF_NAME#v},"
      - run: ./lab run multi-master --nemesis partition
      - run: make package
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
