#!/bin/sh
# Builds redis-standin, which replaces the redis image where no registry is reachable.
# It needs: apt-get install redis-server gosu
set -eu
lab image --package redis-server,gosu --tag faultlab/redis-packages
docker build --quiet --force-rm --network none --tag redis-standin "$(dirname "$0")"
