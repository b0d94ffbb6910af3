#!/bin/sh
# Builds etcd-standin, which replaces the etcd image where no registry is reachable.
# It needs: apt-get install etcd-server
set -eu
lab image --package etcd-server --tag etcd-standin
