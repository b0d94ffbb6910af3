#!/bin/sh
# Builds valkey-standin for go-redis.yaml.
# It needs: apt-get install valkey-server (for Debian 12, from bookworm-backports)
set -eu
lab image --package valkey-server --tag valkey-standin
