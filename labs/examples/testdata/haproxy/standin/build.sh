#!/bin/sh
# It needs: apt-get install haproxy iproute2 python3
lab image --package haproxy,iproute2,python3 --tag haproxy-standin
