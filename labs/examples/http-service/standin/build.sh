#!/bin/sh
# Builds python-standin, which replaces the python image where no registry is reachable.
# It needs: apt-get install python3
set -eu
lab image --package python3 --tag python-standin
