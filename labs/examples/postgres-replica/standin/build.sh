#!/bin/sh
# Builds postgres-standin, which replaces the postgres image where no registry is reachable.
# It needs: apt-get install postgresql gosu
set -eu
lab image --package postgresql,gosu --tag faultlab/postgres-packages
docker build --quiet --force-rm --network none --tag postgres-standin "$(dirname "$0")"
